// The harness's metrics of a running scenario, for Prometheus: offered and achieved load, phases,
// faults, links and generators.

import { known } from '../../../runtime/assert.ts';
import { watchEventLoop } from '../../../telemetry/event-loop.ts';
import { HARNESS_METRICS } from '../../../telemetry/harness-metrics.ts';
import type { Series } from '../../../telemetry/histogram.ts';
import type { Exposition } from '../../../telemetry/metrics.ts';
import { prefersOpenMetrics } from '../../../telemetry/negotiation.ts';
import type { CallFigures } from '../../result/parts/calls.ts';
import { Registry } from '../../../telemetry/prom-client-parts.ts';
import { directionKey, type DirectionCounters } from '../../links/rule.ts';
import type { Ended } from '../../load/statistics/ended.ts';
import type { Listener } from '../../load/statistics/recorder.ts';
import { RequestFilter } from '../../load/statistics/timelines/request-filter.ts';
import type { Sample } from '../../load/statistics/requests/sample-recorder.ts';
import type { Outcome, Phase } from '../../result/schema.ts';
import type { SystemEvent } from '../../systems/running-system.ts';
import { CallMetrics } from './call-metrics.ts';
import { ExchangeMetrics } from './exchange-metrics.ts';
import { ExpositionReader, type Family, formatFamilies, mergeFamilies } from './exposition.ts';
import { FlowMetrics } from './flow-metrics.ts';
import { RequestMetrics } from './request-metrics.ts';
import { RoleMetrics } from './role-metrics.ts';
import { SeriesReaders } from './series-readers.ts';

export interface HarnessMetricsOptions {
  readonly loads: Readonly<Record<string, readonly string[]>>;
  readonly faults: readonly FaultName[];
  /** Phase at `ms` milliseconds from the start of the scenario. */
  readonly phaseAt: (ms: number) => Phase;
  /** Milliseconds since the start of the scenario. */
  readonly elapsedMs: () => number;
  /** Reads the counters of the links, and may reject. Undefined without links. */
  readonly readLinks: (() => Promise<readonly DirectionCounters[]>) | undefined;
  /** Latest metrics of each generator and its client, in the Prometheus text format. */
  readonly generators: () => readonly string[];
  /** Returns the number of active users of a load. Default: users are not exposed. */
  readonly users?: (load: string) => number;
  /** Returns the totals of the calls between services. Default: none. */
  readonly calls?: () => readonly CallFigures[];
  /** Returns the members' resource use. Default: nothing. */
  readonly members?: () => readonly Family[];
  /** The events of the system, which give its members their roles. The list may still grow. Default: none. */
  readonly events?: readonly SystemEvent[] | undefined;
}

interface FaultName {
  readonly kind: string;
  readonly target: string;
}

const { outcome: OUTCOME, phase: PHASE } = HARNESS_METRICS.distributed_load_operations_total.labels;

interface OperationMeter {
  readonly ended: Readonly<Record<Outcome, Record<Phase, number>>>;
  readonly response: Series;
  readonly service: Series;
}

export class HarnessMetrics implements Listener {
  readonly #options: HarnessMetricsOptions;
  readonly #registry = new SeriesReaders();
  readonly #responseTime = this.#registry.histogram('distributed_load_response_time_seconds');
  readonly #serviceTime = this.#registry.histogram('distributed_load_service_time_seconds');
  readonly #lag = this.#registry.histogram('distributed_load_lag_seconds').series({});
  readonly #requests = new RequestMetrics(this.#registry);
  readonly #calls = new CallMetrics(this.#registry);
  readonly #exchanges = new ExchangeMetrics(this.#registry);
  readonly #roles = new RoleMetrics(this.#registry);
  readonly #filter = new RequestFilter();
  /** Metrics of flows. They are created on first use, because most runs have no flows. */
  #flows: FlowMetrics | undefined;
  readonly #operations = new Map<string, Map<string, OperationMeter>>();
  readonly #stops: (() => void)[] = [];
  readonly #lasting = new Map<string, number>();
  readonly #directions = new Map<string, DirectionCounters>();
  readonly #dropped = new Map<string, number>();
  readonly #generatorReaders: ExpositionReader[] = [];
  #offered = 0;
  #started = 0;
  #ended = 0;
  #isClosed = false;

  constructor(options: HarnessMetricsOptions) {
    this.#options = options;
    const registry = this.#registry;
    const { users } = options;
    for (const [load, operations] of Object.entries(options.loads)) {
      registry.collect('distributed_load_dropped_total', { load }, () => this.#dropped.get(load) ?? 0);
      if (users !== undefined) this.#stops.push(registry.collect('distributed_load_users', { load }, () => users(load)));
      for (const operation of operations) this.#meterOf(load, operation);
      // The names of a flow's requests are not known in advance.
      for (const name of new Set(operations)) if (name !== 'function') this.#requests.declare(load, name);
    }
    for (const fault of options.faults) this.#countFault(fault, 0);
    for (const phase of PHASE.values)
      registry.collect('distributed_load_phase', { phase }, () => (options.phaseAt(options.elapsedMs()) === phase ? 1 : 0));
    this.#stops.push(
      watchEventLoop(registry),
      registry.collect('distributed_load_offered_total', {}, () => this.#offered),
      registry.collect('distributed_load_started_total', {}, () => this.#started),
      registry.collect('distributed_load_in_flight', {}, () => this.#started - this.#ended),
    );
  }

  began(wallMs: number): void {
    this.#registry.collect('distributed_load_start_time_seconds', {}, () => wallMs / 1_000);
  }

  scheduled(): void {
    this.#offered++;
  }

  dropped(load: string): void {
    this.#dropped.set(load, (this.#dropped.get(load) ?? 0) + 1);
  }

  started(scheduledMs: number, sentMs: number): void {
    this.#started++;
    this.#lag.observe(Math.max(0, sentMs - scheduledMs) / 1_000);
  }

  ended(event: Ended, phase: Phase): void {
    const { load, operation, outcome, scheduledMs, sentMs, atMs } = event;
    if (this.#filter.isRequest(event)) this.#requests.add(event);
    this.#exchanges.add(event);
    this.#ended++;
    const { ended, response, service } = this.#operations.get(load)?.get(operation) ?? this.#meterOf(load, operation);
    ended[outcome][phase]++;
    // Only successes are timed: a failure must not count as a fast response.
    if (outcome !== 'ok') return;
    response.observe((atMs - scheduledMs) / 1_000);
    service.observe((atMs - sentMs) / 1_000);
  }

  requestEnded(request: Ended): void {
    this.#filter.requestEnded(request);
    this.#requests.add(request);
    this.#exchanges.add(request);
    (this.#flows ??= new FlowMetrics(this.#registry)).requestEnded(request);
  }

  sampled(sample: Sample): void {
    (this.#flows ??= new FlowMetrics(this.#registry)).sampled(sample);
  }

  faultBegan(fault: FaultName): void {
    this.#countFault(fault, 1);
  }

  faultEnded(fault: FaultName): void {
    this.#countFault(fault, -1);
  }

  /** Like DistributedMetrics.expose, but includes the generators, with the label `generator`. */
  async expose(accept?: string): Promise<Exposition> {
    const isOpen = prefersOpenMetrics(accept);
    const contentType = isOpen ? Registry.OPENMETRICS_CONTENT_TYPE : Registry.PROMETHEUS_CONTENT_TYPE;
    return { contentType, text: formatFamilies(mergeFamilies([await this.families()]), isOpen) };
  }

  /** Returns the current metric families. A family is repeated for each thread that reports it. */
  async families(): Promise<readonly Family[]> {
    if (!this.#isClosed) await this.#readLinks();
    this.#calls.update(this.#options.calls?.() ?? []);
    this.#roles.update(this.#options.events ?? []);
    const readerOf = (at: number) => (this.#generatorReaders[at] ??= new ExpositionReader('generator', String(at + 1)));
    return [
      ...this.#registry.families(),
      ...(this.#options.members?.() ?? []),
      ...this.#options.generators().flatMap((text, at) => readerOf(at).read(text)),
    ];
  }

  /** Stops reading sources, and keeps the counts. */
  close(): void {
    this.#isClosed = true;
    for (const stop of this.#stops.splice(0)) stop();
  }

  #meterOf(load: string, operation: string): OperationMeter {
    const none = () => Object.fromEntries(PHASE.values.map((phase) => [phase, 0])) as Record<Phase, number>;
    const meter: OperationMeter = {
      ended: { ok: none(), fail: none(), info: none() },
      response: this.#responseTime.series({ load, operation }),
      service: this.#serviceTime.series({ load, operation }),
    };
    for (const outcome of OUTCOME.values)
      for (const phase of PHASE.values)
        this.#registry.collect(
          'distributed_load_operations_total',
          { load, operation, outcome, phase },
          () => meter.ended[outcome][phase],
        );
    const operations = this.#operations.get(load);
    if (operations === undefined) this.#operations.set(load, new Map([[operation, meter]]));
    else operations.set(operation, meter);
    return meter;
  }

  /** Updates the number of active faults of this kind and target. It is a count, because such faults may overlap. */
  #countFault({ kind, target }: FaultName, by: 1 | 0 | -1): void {
    const key = JSON.stringify([kind, target]);
    if (!this.#lasting.has(key))
      this.#registry.collect('distributed_fault_active', { kind, target }, () => ((this.#lasting.get(key) ?? 0) > 0 ? 1 : 0));
    this.#lasting.set(key, (this.#lasting.get(key) ?? 0) + by);
  }

  async #readLinks(): Promise<void> {
    // If the links can no longer be read, their metrics keep the last values.
    const counters = (await this.#options.readLinks?.().catch(() => undefined)) ?? [];
    for (const direction of counters) {
      const key = directionKey(direction);
      if (!this.#directions.has(key)) this.#watchDirection(direction, key);
      this.#directions.set(key, direction);
    }
  }

  #watchDirection({ from, to }: DirectionCounters, key: string): void {
    const labels = { from, to };
    const now = () => known(this.#directions.get(key), 'a direction that is watched was read');
    const registry = this.#registry;
    this.#stops.push(
      registry.collect('distributed_link_bytes_total', labels, () => now().bytesForwarded),
      registry.collect('distributed_link_held_bytes', labels, () => now().bytesHeld),
      registry.collect('distributed_link_connections', labels, () => now().connectionsOpen),
      registry.collect('distributed_link_resets_total', labels, () => now().resets),
      registry.collect('distributed_link_refused_total', labels, () => now().connectionsRefused),
      registry.collect('distributed_link_slowed_chunks_total', labels, () => countSlowed(now())),
      // Links between processes act on streams, and drop no packets.
      registry.collect('distributed_link_blocked_packets_total', labels, () => now().packets?.blocked ?? 0),
    );
  }
}

function countSlowed({ chunksDelayed, chunksLost, chunksThrottled }: DirectionCounters): number {
  return chunksDelayed + chunksLost + chunksThrottled;
}
