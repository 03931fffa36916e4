// Collects the traces of one scenario while it runs, and exports them to the user's destination.

import { known } from '../../runtime/assert.ts';
import { basename } from 'node:path';
import { type Cancel, type Clock, every } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { outgoingSpan, type Resource, type ResourceAttributes, resourceOf } from '../../telemetry/readable-span.ts';
import { generatorResource } from '../../telemetry/resource.ts';
import type { Span } from '../../telemetry/span.ts';
import { SpanExport } from '../../telemetry/span-export.ts';
import { spanWithoutSecrets } from '../../telemetry/span-secrets.ts';
import { createExporter, shownDestination, type TraceDestination } from '../../telemetry/trace-destination.ts';
import type { TraceCounts } from '../../telemetry/tracing.ts';
import { droppedDatagrams, SPANS_IN_DATAGRAM } from '../../telemetry/udp-drops.ts';
import type { OperationTrace } from '../generators/generators.ts';
import type { Ended } from '../statistics/ended.ts';
import { type MetFault, operationSpans } from '../load/operation-spans.ts';
import type { FaultWindow, Phase, ScenarioTraces, Statistic } from '../result/schema.ts';
import { runsUserCode, type ValidScenario } from '../scenario/valid-scenario.ts';
import { workloadKind } from '../workloads/registry.ts';
import { factsOf } from '../systems/registry.ts';
import type { LaunchContext } from '../systems/system-kind.ts';
import { TraceCollection } from '../traces/collection.ts';
import { FetchSchedule, TICK_MS } from '../traces/fetch-schedule.ts';
import { outgoingSpans } from '../traces/otlp-json.ts';
import { receivedSpans } from '../traces/received-span.ts';
import type { EndedOperation } from '../traces/selection.ts';
import { type SpanSource, SpanSources } from '../traces/span-sources.ts';

export interface TraceOptions {
  /** Receives sampled traces while the load runs, and the kept traces after it. */
  readonly destination: TraceDestination | undefined;
  /** Share of the requests that are sampled, 0 to 1. */
  readonly sample: number;
  /** Describes the process that runs the load: see `resourceFrom`. */
  readonly resource: ResourceAttributes;
  /** Address of a page that shows a trace. {traceId} stands for the trace's id. */
  readonly page?: string | undefined;
}

export interface RunTracesOptions extends TraceOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Folder of run.json. */
  readonly folder: string;
  readonly scenario: ValidScenario;
}

/** What traces need to know about the run around an operation. */
export interface TraceSurroundings {
  /** Processes that record spans. */
  readonly sources: readonly SpanSource[];
  readonly startedWallMs: number;
  /** Planned starts of faults, in milliseconds from the start of the scenario. */
  readonly faultsAtMs: readonly number[];
  /** Returns the faults that have begun so far. */
  readonly faults: () => readonly MetFault[];
}

export interface FinishedScenario {
  readonly statistics: readonly Statistic[];
  readonly faults: readonly Pick<FaultWindow, 'kind' | 'nodes' | 'startMs'>[];
  /** Whether the user pressed Ctrl-C. Collection then gets less time. */
  readonly isAborted: boolean;
}

const FINISH_TIMEOUT_MS = 10_000;
const ABORTED_TIMEOUT_MS = 2_000;
/** Large, because the kept traces of a run are exported all at once. */
const MOST_WAITING = 200_000;

/** An operation that has ended, with the data for its own spans. */
class OfferedOperation implements EndedOperation {
  readonly load: string;
  readonly operation: string;
  readonly outcome: Ended['outcome'];
  readonly phase: Phase;
  readonly startMs: number;
  readonly responseMs: number;
  readonly serviceMs: number;
  readonly event: Ended;
  readonly trace: OperationTrace;

  constructor(event: Ended, trace: OperationTrace, phase: Phase) {
    this.load = event.load;
    this.operation = event.operation;
    this.outcome = event.outcome;
    this.phase = phase;
    this.startMs = event.scheduledMs;
    this.responseMs = event.atMs - event.scheduledMs;
    this.serviceMs = event.atMs - event.sentMs;
    this.event = event;
    this.trace = trace;
  }

  /** Made on demand, because few operations become candidates. */
  get traceId(): string {
    return this.trace.ids.traceIdOf(this.trace.number);
  }

  get isSampled(): boolean {
    return this.trace.ids.isSampled(this.trace.number);
  }
}

export class RunTraces {
  readonly #options: RunTracesOptions;
  readonly #collection: TraceCollection;
  /** Exports this thread's spans of sampled operations, and the kept traces. */
  readonly #export: SpanExport | undefined;
  readonly #dropsBefore: number;
  /** By the number of the generator. */
  readonly #resources: Resource[] = [];
  #surroundings: TraceSurroundings | undefined;
  #sources = new SpanSources([], () => {});
  #schedule: FetchSchedule | undefined;
  #cancel: Cancel = () => {};

  private constructor(
    options: RunTracesOptions,
    collection: TraceCollection,
    spanExport: SpanExport | undefined,
    dropsBefore: number,
  ) {
    this.#options = options;
    this.#collection = collection;
    this.#export = spanExport;
    this.#dropsBefore = dropsBefore;
  }

  static async start(options: RunTracesOptions): Promise<RunTraces> {
    const { random, clock, destination, resource } = options;
    const collection = await TraceCollection.start({ random, clock });
    const exporter = destination && (await createExporter(destination));
    const spanExport = exporter && new SpanExport({ exporter, resource, mostWaiting: MOST_WAITING });
    return new RunTraces(options, collection, spanExport, await dropsAt(destination));
  }

  get systemTracing(): LaunchContext['tracing'] {
    const { destination } = this.#options;
    return { destination, receiver: this.#collection.url, receiverAt: (host) => this.#collection.listenAt(host) };
  }

  /** Call this when the load begins. Starts to fetch the spans of interesting traces. */
  begin(surroundings: TraceSurroundings): void {
    this.#surroundings = surroundings;
    const { clock, scenario } = this.#options;
    const { startedWallMs, faultsAtMs, faults } = surroundings;
    const hasUnknownWork = runsUserCode(scenario) || !factsOf(scenario.system).isLaunched;
    const schedule = new FetchSchedule({ faultsAtMs, hasUnknownWork });
    this.#schedule = schedule;
    this.#sources = new SpanSources(surroundings.sources, (spans) => this.#collection.add(spans));
    this.#cancel = every(clock, TICK_MS, () => {
      const isFaultLasting = faults().some(({ endMs }) => endMs === undefined);
      if (schedule.isDue(clock.wallTime() - startedWallMs, isFaultLasting)) void this.#sources.ask(this.#collection.takeWanted());
      else this.#collection.keepCandidates();
    });
  }

  ended(event: Ended, trace: OperationTrace, phase: Phase): void {
    const offered = new OfferedOperation(event, trace, phase);
    this.#collection.offer(offered);
    this.#schedule?.operationEnded();
    if (this.#export === undefined || !offered.isSampled) return;
    const resource = (this.#resources[trace.generator] ??= resourceOf(
      generatorResource(this.#options.resource, trace.generator),
    ));
    this.#export.addOutgoing(this.#spansOf(offered).map((span) => outgoingSpan(spanWithoutSecrets(span), resource)));
  }

  /** Chooses and collects the traces to keep. Processes that hold spans must still run. */
  async finish({ isAborted, ...finished }: FinishedScenario): Promise<ScenarioTraces> {
    this.#cancel();
    const { folder, scenario, page, resource } = this.#options;
    const sampled = new Set<string>();
    const traces = await this.#collection.finish({
      ...finished,
      folder,
      scenario: scenario.name,
      ownSpans: (operation) => {
        const offered = operation as OfferedOperation;
        if (offered.isSampled) sampled.add(offered.traceId);
        return receivedSpans(this.#spansOf(offered), generatorResource(resource, offered.trace.generator));
      },
      // Sampled traces were exported already.
      onKept: (spans) => {
        if (!sampled.has(spans[0]?.traceId ?? '')) this.#export?.addOutgoing(outgoingSpans(spans));
      },
      ask: (traceIds) => this.#sources.ask(traceIds),
      timeoutMs: isAborted ? ABORTED_TIMEOUT_MS : FINISH_TIMEOUT_MS,
    });
    return { ...traces, ...(page !== undefined && this.#export !== undefined && { page }) };
  }

  /**
   * Returns this process's export counts and the receiver's dropped datagrams. Call it when all
   * other processes have sent their spans.
   */
  async sent(): Promise<TraceCounts[]> {
    await this.#export?.close(FINISH_TIMEOUT_MS);
    const dropped = (await dropsAt(this.#options.destination)) - this.#dropsBefore;
    return [
      ...(this.#export === undefined ? [] : [this.#export.counts]),
      ...(dropped > 0
        ? [{ exported: 0, dropped: dropped * SPANS_IN_DATAGRAM, problem: `${dropped} datagrams came faster than they were read` }]
        : []),
    ];
  }

  async close(): Promise<void> {
    this.#cancel();
    await Promise.all([this.#collection.close(), this.#export?.close(0)]);
  }

  #spansOf({ traceId, event, phase }: OfferedOperation): readonly Span[] {
    const { folder, scenario } = this.#options;
    const { startedWallMs = 0, faults } = this.#surroundings ?? {};
    return operationSpans(traceId, event, {
      run: basename(folder),
      scenario: scenario.name,
      startedWallMs,
      phase,
      faults: faults?.() ?? [],
      requestSpan: workloadKind(known(scenario.loads[event.load], 'a load').workload.kind).requestSpan,
    });
  }
}

/** Returns how many datagrams the receiver has dropped. Only known if it is on this machine. */
async function dropsAt(destination: TraceDestination | undefined): Promise<number> {
  if (destination?.kind !== 'jaeger-udp' || !/^(localhost|127\..*|\[?::1\]?)$/.test(destination.host)) return 0;
  return droppedDatagrams(destination.port);
}

/** Adds the number of lost spans and the reason. */
export function withLosses(
  traces: ScenarioTraces,
  counts: readonly TraceCounts[],
  { destination }: TraceOptions,
): ScenarioTraces {
  const lost = counts.reduce((sum, { dropped }) => sum + dropped, 0);
  if (lost === 0) return traces;
  const why = counts.find(({ dropped }) => dropped > 0)?.problem ?? 'nobody knows why';
  const where = destination && `; traces go to ${shownDestination(destination)}`;
  const before = traces.lostBecause === undefined ? '' : `${traces.lostBecause}; `;
  return { ...traces, spansLost: traces.spansLost + lost, lostBecause: `${before}${hideSecrets(why)}${where ?? ''}` };
}
