// Reads what every member uses, once a second: from /proc or `ps`, from the Docker engine, or else from the
// member's own metrics.

import { attempt } from '../../../runtime/attempt.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { MEMBER_METRICS } from '../../../telemetry/harness-metrics.ts';
import { type Family, labelsText } from '../metrics/exposition.ts';
import type { MemberResources } from '../../result/parts/members.ts';
import { listWithPs } from '../../systems/members/ps.ts';
import type { SeenMember, UsageStream } from '../../systems/members/seen-member.ts';
import { ContainerProcesses } from './container-processes.ts';
import { FamilyUsage } from './family-usage.ts';
import { listedMachineTimes, ListedUsage } from './listed-usage.ts';
import { machineTimes } from './proc-files.ts';
import { ProcessOwners } from './process-owners.ts';
import { reportedUsage } from './reported-usage.ts';
import { UsageSeries } from './usage-series.ts';

export interface ResourceWatchOptions {
  readonly members: readonly SeenMember[];
  readonly serviceOf: (member: string) => string;
  readonly clock: Clock;
}

export interface MachineReading {
  readonly wallMs: number;
  readonly cores: number;
  readonly busySeconds: number;
}

const INTERVAL_MS = 1_000;

const EXPOSED: Readonly<Record<keyof typeof MEMBER_METRICS, (series: UsageSeries) => number | undefined>> = {
  distributed_member_cpu_seconds_total: ({ totals }) => totals.cpuSeconds,
  distributed_member_memory_bytes: ({ usage }) => usage?.memoryBytes,
  distributed_member_threads: ({ usage }) => usage?.threads,
  distributed_member_open_files: ({ usage }) => usage?.openFiles,
  distributed_member_disk_read_bytes_total: ({ totals }) => totals.diskReadBytes,
  distributed_member_disk_written_bytes_total: ({ totals }) => totals.diskWrittenBytes,
};

export class ResourceWatch {
  /** Resource use by member. */
  readonly series = new Map<string, UsageSeries>();
  /** Readings of the whole machine's CPU time. Empty unless members are processes of this machine. */
  readonly machine: MachineReading[] = [];
  readonly #options: ResourceWatchOptions;
  readonly #owners = new ProcessOwners();
  readonly #families = new Map<string, FamilyUsage>();
  readonly #listed = new Map<string, ListedUsage>();
  readonly #streams = new Map<string, { readonly of: UsageStream; readonly end: AbortController }>();
  #cancel: Cancel = () => {};
  #isStopped = false;

  constructor(options: ResourceWatchOptions) {
    this.#options = options;
  }

  start(): void {
    this.read();
    this.#cancel = this.#options.clock.scheduleBackground(INTERVAL_MS, () => this.start());
  }

  /** Takes a last reading, and stops. */
  stop(): void {
    if (this.#isStopped) return;
    this.read();
    this.#isStopped = true;
    this.#cancel();
    for (const { end } of this.#streams.values()) end.abort();
  }

  /**
   * Records the resource use in a member's metrics, or undefined for a failed scrape. These figures are used only if
   * there is no other source.
   */
  reported(member: string, wallMs: number, families: readonly Family[] | undefined): void {
    const known = this.series.get(member);
    if (this.#isStopped || this.#streams.has(member) || (known !== undefined && known.source !== 'metrics')) return;
    const usage = families && reportedUsage(families);
    if (usage !== undefined) this.#seriesOf(member, 'metrics').add(wallMs, usage);
    else if (families === undefined) known?.add(wallMs, undefined);
  }

  /** Returns the latest figures as Prometheus metrics. */
  families(): Family[] {
    const all = [...this.series].map(([member, series]) => ({
      series,
      labels: labelsText({ member, service: this.#options.serviceOf(member) }),
    }));
    return Object.entries(MEMBER_METRICS).flatMap(([name, { type, help }]) => {
      const samples = all.flatMap(({ series, labels }) => {
        const value = EXPOSED[name as keyof typeof MEMBER_METRICS](series);
        return value === undefined ? [] : [{ name, labels, value: String(Number(value.toFixed(3))), exemplar: undefined }];
      });
      return samples.length === 0 ? [] : [{ name: name.replace(/_total$/, ''), type, help, samples }];
    });
  }

  /** Takes one reading of all members. */
  read(): void {
    const { members, clock } = this.#options;
    const wallMs = clock.wallTime();
    if (process.platform === 'linux') this.#readProcesses(wallMs);
    else this.#listProcesses(wallMs);
    for (const member of members) this.#follow(member, wallMs);
  }

  #readProcesses(wallMs: number): void {
    const running = new Map(this.#options.members.flatMap(({ id, family }) => (family === undefined ? [] : [[id, family]])));
    for (const member of running.keys()) if (!this.#families.has(member)) this.#families.set(member, new FamilyUsage());
    if (this.#families.size === 0) return;
    const pids = this.#owners.find(running);
    for (const [member, usage] of this.#families) this.#seriesOf(member, 'proc').add(wallMs, usage.read(pids.get(member) ?? []));
    const machine = machineTimes();
    if (machine !== undefined) this.machine.push({ wallMs, ...machine });
  }

  #listProcesses(wallMs: number): void {
    const members = this.#options.members.filter(({ id, family }) => family !== undefined || this.#listed.has(id));
    const all = members.length === 0 ? undefined : attempt(listWithPs);
    if (all === undefined) return;
    for (const { id, family } of members) {
      const usage = this.#listed.getOrInsertComputed(id, () => new ListedUsage());
      this.#seriesOf(id, 'ps').add(wallMs, usage.read(family, all));
    }
    this.machine.push({ wallMs, ...listedMachineTimes() });
  }

  /** Subscribes to the usage statistics of a member's container, and subscribes again when the container is replaced. */
  #follow({ id, usage: stream }: SeenMember, wallMs: number): void {
    const open = this.#streams.get(id);
    if (open !== undefined && open.of !== stream) open.end.abort();
    if (open !== undefined && stream === undefined) this.#seriesOf(id, 'docker').add(wallMs, undefined);
    if (stream === undefined || open?.of === stream) return;
    const end = new AbortController();
    this.#streams.set(id, { of: stream, end });
    const processes = new ContainerProcesses();
    void stream((usage, container) => {
      const whole = { ...usage, ...(container && processes.read(container, usage)) };
      this.#seriesOf(id, 'docker').add(this.#options.clock.wallTime(), whole);
    }, end.signal);
  }

  #seriesOf(member: string, source: MemberResources['source']): UsageSeries {
    let series = this.series.get(member);
    if (series?.source !== source) this.series.set(member, (series = new UsageSeries(source)));
    return series;
  }
}
