// Reads the members' work at two instants. It serves single operations, whose periods are shorter than those of the run's records.

import type { Clock } from '../../../runtime/clock.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import type { RunningSystem } from '../../systems/running-system.ts';
import { type MetricsEndpoint, scrapeEndpoint } from '../metrics/run-metrics.ts';
import { numberOf } from '../metrics/sample-line.ts';
import { CpuMeter } from '../resources/cpu-meter.ts';
import { DiskMeter } from '../resources/disk-meter.ts';
import { memoryOf, uptimeTicks } from '../resources/proc-files.ts';
import { readProcessStat } from '../../../runtime/process-stat.ts';
import { type LogReading, readLogSizes } from './log-sizes.ts';
import type { CounterNamer } from './own-counters.ts';
import { addUpTraffic, subtractTraffic, toWork, type Traffic } from './traffic.ts';
import { addTo, joinMembers, type MemberWork, type Work } from './work.ts';

/** An engine reports each container once a second. */
const CONTAINERS_TIMEOUT_MS = 3_000;

export interface WorkMeterOptions {
  readonly system: Pick<RunningSystem, 'network' | 'seen'>;
  readonly replicas: readonly string[];
  /** The endpoints of the members that run. */
  readonly endpoints: readonly MetricsEndpoint[];
  readonly nameCounters: CounterNamer;
  readonly clock: Clock;
  /** Ends the readings in the background. */
  readonly signal: AbortSignal;
  readonly onFailedScrape: (member: string, problem: string) => void;
}

interface ProcessMemory {
  readonly member: string;
  readonly startedTicks: number;
  readonly memoryBytes: number;
}

interface WorkReading {
  readonly atMs: number;
  readonly traffic: Traffic | undefined;
  readonly processes: ReadonlyMap<number, ProcessMemory>;
  readonly uptimeTicks: number;
  readonly diskBytes: ReadonlyMap<string, number>;
  readonly logs: LogReading['sizes'];
}

export class WorkMeter {
  readonly #options: WorkMeterOptions;
  readonly #cpu: CpuMeter;
  #disk: DiskMeter | undefined;
  /** The scrape that ended the previous period, which also begins the next. */
  #counters: ReadonlyMap<string, number> | undefined;

  constructor(options: WorkMeterOptions) {
    this.#options = options;
    this.#cpu = new CpuMeter(options.system.seen ?? [], options.signal);
  }

  /** Returns the work that the members do while `action` runs. Scrapes cost CPU time, so they lie outside that period. */
  async measure<Result>(action: () => Promise<Result>): Promise<{ readonly work: Work; readonly result: Result }> {
    this.#disk ??= await this.#startDiskMeter();
    const countersBefore = this.#counters ?? (await this.#scrape());
    const before = await this.#read();
    const readCpu = this.#cpu.start();
    const result = await action();
    const cpu = new Map([...readCpu()].map(([member, cpuMs]) => [member, { cpuMs }]));
    const after = await this.#read();
    this.#counters = await this.#scrape();
    const traffic = toWork(before.traffic && after.traffic ? subtractTraffic(after.traffic, before.traffic) : new Map());
    const logged = new Map([...subtractCounters(after.logs, before.logs)].map(([member, logBytes]) => [member, { logBytes }]));
    const work = {
      durationMs: after.atMs - before.atMs,
      members: joinMembers(traffic.members, cpu, subtractMemory(after, before), subtractDisks(after, before), logged),
      counters: countersBefore && this.#counters && subtractCounters(this.#counters, countersBefore),
      requestBytes: traffic.requestBytes,
    };
    return { work, result };
  }

  async #startDiskMeter(): Promise<DiskMeter> {
    const { clock, signal } = this.#options;
    await withTimeout(clock, CONTAINERS_TIMEOUT_MS, this.#cpu.ready, () => undefined);
    return new DiskMeter(() => this.#cpu.findProcesses(), clock, signal);
  }

  async #read(): Promise<WorkReading> {
    const { system, replicas, clock } = this.#options;
    const counters = await system.network?.counters().catch(() => undefined);
    const processes = new Map<number, ProcessMemory>();
    const ticks = uptimeTicks();
    for (const [member, pids] of this.#cpu.findProcesses())
      for (const pid of pids) {
        const startedTicks = readProcessStat(pid)?.startedTicks;
        const memoryBytes = memoryOf(pid)?.own;
        if (startedTicks !== undefined && memoryBytes !== undefined) processes.set(pid, { member, startedTicks, memoryBytes });
      }
    return {
      atMs: clock.now(),
      traffic: counters && addUpTraffic(counters, replicas),
      processes,
      uptimeTicks: ticks,
      diskBytes: this.#disk?.read() ?? new Map(),
      logs: readLogSizes(system),
    };
  }

  async #scrape(): Promise<ReadonlyMap<string, number> | undefined> {
    const { endpoints, nameCounters, clock, onFailedScrape } = this.#options;
    const totals = new Map<string, number>();
    const scrapeMember = async (endpoint: MetricsEndpoint): Promise<boolean> => {
      const { answer } = await scrapeEndpoint(endpoint, clock);
      if ('problem' in answer) onFailedScrape(endpoint.instance, answer.problem);
      if ('problem' in answer) return false;
      for (const { type, samples } of answer.families)
        for (const { name, labels, value } of samples)
          for (const counter of nameCounters({ name, labels, isCounter: type !== 'gauge' }))
            addTo(totals, counter, numberOf(value));
      return true;
    };
    const responded = await Promise.all(endpoints.map(scrapeMember));
    return responded.length > 0 && responded.every(Boolean) ? totals : undefined;
  }
}

/** Returns nothing if a process was found late, because a sum without its growth would be too low. */
export function subtractMemory(
  after: Pick<WorkReading, 'processes'>,
  before: Pick<WorkReading, 'processes' | 'uptimeTicks'>,
): Map<string, MemberWork> {
  const grown = new Map<string, number>();
  for (const [pid, { member, startedTicks, memoryBytes }] of after.processes) {
    const earlier = before.processes.get(pid)?.memoryBytes;
    if (earlier === undefined && startedTicks < before.uptimeTicks) return new Map();
    addTo(grown, member, memoryBytes - (earlier ?? 0));
  }
  return new Map([...grown].map(([member, memoryBytes]) => [member, { memoryBytes }]));
}

/** Returns nothing if a member was found late. */
export function subtractDisks(
  after: Pick<WorkReading, 'diskBytes'>,
  before: Pick<WorkReading, 'diskBytes'>,
): Map<string, MemberWork> {
  if ([...after.diskBytes.keys()].some((member) => !before.diskBytes.has(member))) return new Map();
  return new Map([...subtractCounters(after.diskBytes, before.diskBytes)].map(([member, diskBytes]) => [member, { diskBytes }]));
}

/** Libraries create a series at its first increment, so a counter that was absent has begun at 0. */
function subtractCounters(after: ReadonlyMap<string, number>, before: ReadonlyMap<string, number>): Map<string, number> {
  return new Map([...after].map(([name, total]) => [name, total - (before.get(name) ?? 0)]));
}
