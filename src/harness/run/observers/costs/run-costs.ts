// Keeps the account of costs. During the load it only reads the network's counters. A cluster gets single operations afterwards.

import { type Cancel, every } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { largestOf } from '../../../../runtime/intervals.ts';
import { poll } from '../../../../runtime/wait.ts';
import type { PlannedFault } from '../../../faults/scheduling/schedule.ts';
import { makeAccounts } from '../../../observe/costs/accounts.ts';
import {
  describeFailedScrapes,
  findDiskObstacle,
  listFailedScrapes,
  listMissingFigures,
} from '../../../observe/costs/blind-spots.ts';
import { hasCheckedLoad, listReplicas } from '../../../observe/costs/cluster.ts';
import { computeRatios } from '../../../observe/costs/counter-ratios.ts';
import { findCalmPeriod, hasRecovered, sampleFaults, sampleLoad } from '../../../observe/costs/load-samples.ts';
import { type LogReading, readLogSizes } from '../../../observe/costs/log-sizes.ts';
import { OperationTimes } from '../../../observe/costs/operation-times.ts';
import { makeCounterNamer } from '../../../observe/costs/own-counters.ts';
import { RecordedWork } from '../../../observe/costs/recorded-work.ts';
import type { TrafficReading } from '../../../observe/costs/traffic.ts';
import { WorkMeter } from '../../../observe/costs/work-meter.ts';
import { CpuMeter } from '../../../observe/resources/cpu-meter.ts';
import { DiskMeter } from '../../../observe/resources/disk-meter.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { factsOf } from '../../../systems/registry.ts';
import type { Member } from '../../../systems/running-system.ts';
import { isWhole, type LaunchedRun, type MeasuredRun } from '../../run-state.ts';
import type { LoadWatch, Observation, ObservedEvidence, Observer } from '../observer.ts';
import { sampleSingleOperations, type SingleSamples } from './single-samples.ts';
import { watchTraffic } from './traffic-watch.ts';

/** The samples of the load are whole seconds. */
const LOG_INTERVAL_MS = 500;

const RECOVERY_POLL_MS = 500;
/** Generators have reported the operations that ended this long ago. */
const REPORT_DELAY_MS = 100;

export class RunCosts implements Observer {
  readonly #scenario: ValidScenario;
  readonly #replicas: readonly Member[];
  readonly #traffic: TrafficReading[] = [];
  readonly #logs: LogReading[] = [];
  readonly #disks: LogReading[] = [];
  readonly #recoveredMs: number[] = [];
  readonly #times = new OperationTimes();
  readonly #failedScrapes = new Map<string, string>();
  #planned: readonly PlannedFault[] = [];
  #single: SingleSamples = { samples: [], idle: undefined, notSeen: [] };
  #diskObstacle: string | undefined;

  constructor(scenario: ValidScenario) {
    this.#scenario = scenario;
    this.#replicas = listReplicas(scenario);
  }

  watch(run: LaunchedRun, elapsedMs: () => number): LoadWatch {
    this.#diskObstacle = findDiskObstacle(run.system);
    const ofTraffic = watchTraffic(run, elapsedMs, this.#replicas, this.#traffic);
    const readLogs = (): void => void this.#logs.push({ atMs: elapsedMs(), sizes: readLogSizes(run.system) });
    let stopLogs: Cancel | undefined;
    const ended = new AbortController();
    return {
      ...ofTraffic,
      listeners: this.#replicas.length === 0 ? [] : [this.#times],
      begin: (load) => {
        this.#planned = load.plannedFaults;
        ofTraffic.begin?.(load);
        if (this.#replicas.length === 0) return;
        if (run.options.isForCosts === true) this.#watchDisks(run, elapsedMs, ended.signal);
        readLogs();
        stopLogs = every(run.options.clock, LOG_INTERVAL_MS, readLogs);
      },
      awaitRecovery: async ({ recorder }, faults, signal) => {
        const nameCounters = makeCounterNamer(this.#scenario);
        const recorded = new RecordedWork({ traffic: [], resources: [], memberSeries: [], nameCounters, disks: this.#disks });
        const records = { recorded, recorder, traffic: this.#traffic, replicas: this.#replicas };
        const timeoutMs = Math.max(0, largestOf(faults.map(({ endMs }) => endMs)) + this.#scenario.recoveryMs - elapsedMs());
        const isOver = (): boolean =>
          signal.aborted || faults.every((each) => hasRecovered(each, elapsedMs() - REPORT_DELAY_MS, records));
        await poll(run.options.clock, { intervalMs: RECOVERY_POLL_MS, timeoutMs }, isOver);
        this.#recoveredMs.push(elapsedMs() - REPORT_DELAY_MS);
      },
      end: async (...args) => {
        stopLogs?.();
        ended.abort();
        await ofTraffic.end?.(...args);
      },
    };
  }

  async probe(run: MeasuredRun): Promise<void> {
    const { singleOperations: plan, clock, signal, onStep } = run.options;
    if (plan === undefined || !this.#isCluster || !isWhole(run)) return;
    const obstacle = findObstacle(run, plan.mayPrecedeTeardown);
    const giveUp = (reason: string): SingleSamples => ({ ...this.#single, notSeen: [{ what: 'single operations', reason }] });
    if (obstacle !== undefined) {
      this.#single = giveUp(obstacle);
      return;
    }
    onStep('counting single operations', 'verifying');
    const ended = new AbortController();
    const absent = new Set(run.system.membership?.absent().map(({ id }) => id));
    const meter = new WorkMeter({
      system: run.system,
      replicas: this.#replicas.map(({ id }) => id),
      endpoints: run.metrics.filter(({ instance }) => !absent.has(instance)),
      nameCounters: makeCounterNamer(this.#scenario),
      clock,
      signal: AbortSignal.any([signal, ended.signal]),
      onFailedScrape: (member, problem) => this.#failedScrapes.set(member, problem),
    });
    this.#single = await sampleSingleOperations(run, plan, meter, this.#replicas).catch((error: unknown) =>
      giveUp(errorMessage(error)),
    );
    ended.abort();
  }

  finish(run: MeasuredRun, earlier: ObservedEvidence): Observation {
    return { describe: (result) => this.#describe(result, run, earlier) };
  }

  /** A container that restarts would escape the meter. So containers keep the run's records, which the meter only keeps accurate. */
  #watchDisks({ system: { seen = [] }, options: { clock } }: LaunchedRun, elapsedMs: () => number, signal: AbortSignal): void {
    const processes = new CpuMeter(seen, signal);
    const meter = new DiskMeter(() => processes.findProcesses(), clock, signal);
    if (seen.some(({ usage }) => usage !== undefined)) return;
    const read = (): void => void this.#disks.push({ atMs: elapsedMs(), sizes: meter.read() });
    read();
    const stop = every(clock, LOG_INTERVAL_MS, read);
    signal.addEventListener('abort', () => {
      stop();
      read();
    });
  }

  /** Replicas of a stateless service have no roles, and do not talk to each other. */
  get #isCluster(): boolean {
    if (this.#replicas.length === 0) return false;
    if (this.#replicas.some(({ hasRoles }) => hasRoles) || hasCheckedLoad(this.#scenario)) return true;
    const traffic = this.#traffic.at(-1)?.traffic;
    return this.#replicas.some(({ id }) => Boolean(traffic?.get(id)?.receivedBytes));
  }

  #describe(
    result: ScenarioResult,
    { system, measured: { recorder } }: MeasuredRun,
    { resources = [], memberSeries = [] }: ObservedEvidence,
  ): Partial<ScenarioResult> {
    const { isLaunched, members, counterRatios = [] } = factsOf(this.#scenario.system);
    const nameCounters = makeCounterNamer(this.#scenario);
    const recorded = new RecordedWork({
      traffic: this.#traffic,
      resources,
      memberSeries,
      nameCounters,
      logs: this.#logs,
      disks: this.#disks,
    });
    // A member that catches up has far larger batches, so the ratios end at the first fault.
    const calmUntilMs = findCalmPeriod(result).toMs;
    const nodeFigures = computeRatios(counterRatios, recorded.during({ fromMs: 0, toMs: calmUntilMs }));
    const ofNodes = nodeFigures.length > 0 ? { nodeFigures } : {};
    if (!isLaunched) return ofNodes;

    const { samples, idle, notSeen } = this.#single;
    const records = {
      result,
      recorded,
      recorder,
      traffic: this.#traffic,
      replicas: this.#replicas,
      planned: this.#planned,
      idle,
      times: this.#times,
      recoveredMs: this.#recoveredMs,
    };
    const accounts = makeAccounts([...samples, ...sampleLoad(records), ...sampleFaults(records)], {
      serviceOf: (member) => members.find(({ id }) => id === member)?.service || member,
      blindTo: this.#diskObstacle === undefined ? [] : ['diskBytes'],
    });
    const failedScrapes = new Map([...listFailedScrapes(memberSeries, calmUntilMs), ...this.#failedScrapes]);
    const unseen = [
      ...notSeen,
      ...listMissingFigures(accounts, {
        hasOthers: members.length > 1,
        hasNetwork: system.network !== undefined,
        diskObstacle: this.#diskObstacle,
      }),
      ...describeFailedScrapes(failedScrapes),
    ];
    return { ...ofNodes, costs: { isCluster: this.#isCluster, accounts, notSeen: unseen } };
  }
}

/** Returns why the system must not get operations beyond its load. */
function findObstacle({ scenario, watch }: MeasuredRun, mayPrecedeTeardown = false): string | undefined {
  if (scenario.script !== undefined) return "a k6 script's outputs would count them";
  if (scenario.hooks?.teardown === true && !mayPrecedeTeardown) return "the scenario's teardown may count the operations";
  if (watch.fallen.length > 0) return `${watch.fallen.join(', ')} did not run any more`;
  return undefined;
}
