// Collects the traces of one scenario while it runs, and exports them to the user's destination.

import { known } from '../../../runtime/assert.ts';
import { basename } from 'node:path';
import { type Cancel, type Clock, every } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ConfigurationError } from '../../../runtime/exit-code.ts';
import { plural } from '../../../runtime/numbers.ts';
import type { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import { outgoingSpan, type Resource, resourceOf } from '../../../telemetry/readable-span.ts';
import { generatorResource } from '../../../telemetry/resource.ts';
import type { Span } from '../../../telemetry/span.ts';
import { SpanExport } from '../../../telemetry/span-export.ts';
import { spanWithoutSecrets } from '../../../telemetry/span-secrets.ts';
import { createExporter, shownDestination, type TraceDestination } from '../../../telemetry/trace-destination.ts';
import type { TraceCounts } from '../../../telemetry/tracing.ts';
import { droppedDatagrams, SPANS_IN_DATAGRAM } from '../../../telemetry/udp-drops.ts';
import { sampledWait } from '../../../telemetry/wait-span.ts';
import type { OperationTrace } from '../../load/generators/generators.ts';
import type { OperationIds } from '../../load/users/operation-ids.ts';
import type { CallAnalysis } from '../../observe/calls/call-analysis.ts';
import { askedFor } from '../../scenario/asked-for.ts';
import type { Ended } from '../../load/statistics/ended.ts';
import { operationSpans } from '../../load/users/operation-spans.ts';
import type { Phase, ScenarioTraces, Statistic } from '../../result/schema.ts';
import { runsUserCode, type ValidScenario } from '../../scenario/valid-scenario.ts';
import { workloadKind } from '../../workloads/registry.ts';
import { factsOf } from '../../systems/registry.ts';
import { type CollectionOptions, TraceCollection } from '../../observe/traces/collection.ts';
import { FetchSchedule, TICK_MS } from '../../observe/traces/fetch-schedule.ts';
import { JaegerReader } from '../../observe/traces/jaeger-reader.ts';
import { outgoingSpans } from '../../observe/traces/otlp-json.ts';
import { LINK_SCOPE, type ReceivedSpan, receivedSpans, withoutSecrets } from '../../observe/traces/received-span.ts';
import { RoundTrips } from '../../observe/traces/round-trips.ts';
import type { EndedOperation } from '../../observe/traces/selection.ts';
import { isForeign } from '../../observe/traces/span-names.ts';
import { SpanSources, generatorSource, otlpSource } from '../../observe/traces/span-sources.ts';
import { waitSpans } from '../../observe/traces/wait-spans.ts';
import type { LaunchedRun, MeasuredRun, StoppedRun } from '../run-state.ts';
import type { LoadWatch, Observation, ObservedEvidence, Observer, ObserverSettings, WatchedLoad } from './observer.ts';
import type { RunningSystem } from '../../systems/running-system.ts';
import { SpanLog } from '../../observe/findings/span-log.ts';
import type { TraceOptions } from '../run-options.ts';

export interface RunTracesOptions extends TraceOptions, Pick<CollectionOptions, 'onSignal'> {
  readonly clock: Clock;
  readonly random: Random;
  readonly scenario: ValidScenario;
  readonly runId?: string | undefined;
}

const FINISH_TIMEOUT_MS = 10_000;
const ABORTED_TIMEOUT_MS = 2_000;
/** Maximum number of spans that wait for export. It is large, because the kept traces of a run are exported all at once. */
const MAX_WAITING = 200_000;

/** A finished operation, offered to the trace collection. It has the data from which the operation's spans are built. */
class OfferedOperation implements EndedOperation {
  readonly load: string;
  readonly operation: string;
  readonly outcome: Ended['outcome'];
  readonly code: string | undefined;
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
    this.code = event.outcome === 'ok' ? undefined : event.code;
    this.phase = phase;
    this.startMs = event.scheduledMs;
    this.responseMs = event.atMs - event.scheduledMs;
    this.serviceMs = event.atMs - event.sentMs;
    this.event = event;
    this.trace = trace;
  }

  /** The trace ID is computed on demand, because few operations become candidates for a kept trace. */
  get traceId(): string {
    return this.trace.ids.traceIdOf(this.trace.number);
  }

  get isSampled(): boolean {
    return this.trace.ids.isSampled(this.trace.number);
  }
}

interface Parts {
  readonly collection: TraceCollection;
  readonly spanExport: SpanExport | undefined;
  readonly jaeger: JaegerReader | undefined;
  readonly dropsBefore: number;
}

export class RunTraces implements Observer {
  readonly #options: RunTracesOptions;
  readonly #collection: TraceCollection;
  /** Exports this thread's spans of sampled operations, and the kept traces. */
  readonly #export: SpanExport | undefined;
  readonly #jaeger: JaegerReader | undefined;
  readonly #dropsBefore: number;
  readonly #roundTrips = new RoundTrips();
  /** The OpenTelemetry resource of each generator, by the generator's number. */
  readonly #resources: Resource[] = [];
  readonly #spanLog = new SpanLog();
  readonly #notes: string[] = [];
  #runId = '';
  #load: WatchedLoad | undefined;
  #memberSpans: Awaited<ReturnType<NonNullable<RunningSystem['spans']>>> = [];
  #sources = new SpanSources([], () => {});
  #schedule: FetchSchedule | undefined;
  #cancel: Cancel = () => {};
  /** Each generator's source of trace IDs. The source tells whether a trace belongs to a sampled operation. */
  #ids: readonly OperationIds[] = [];
  #hasForeignSpans = false;
  /** The number of calls that links have added to each exported trace, by its id. */
  readonly #linkCalls = new Map<string, number>();

  private constructor(options: RunTracesOptions, parts: Parts) {
    this.#options = options;
    this.#collection = parts.collection;
    this.#export = parts.spanExport;
    this.#jaeger = parts.jaeger;
    this.#dropsBefore = parts.dropsBefore;
  }

  /**
   * Starts to receive spans.
   * @throws ConfigurationError if a port of `receive` is in use, or if the Jaeger at `readFrom` does not respond
   */
  static async start(given: RunTracesOptions): Promise<RunTraces> {
    const options = withRunInResource(given);
    const { random, clock, destination, resource, receive = [], readFrom, onSignal } = options;
    const jaeger = readFrom === undefined ? undefined : new JaegerReader(readFrom);
    await jaeger?.check();
    const exporter = destination && (await createExporter(destination));
    const spanExport = exporter && new SpanExport({ exporter, resource, mostWaiting: MAX_WAITING });
    const dropsBefore = await dropsAt(destination);
    const collection = await TraceCollection.start({ random, clock, onSignal, onSpans: (spans) => traces.#received(spans) });
    const traces: RunTraces = new RunTraces(options, { collection, spanExport, jaeger, dropsBefore });
    for (const { host, port } of [...receive, ...(options.receiveFromMembers ?? [])])
      await collection.listenAt(host, port).catch(async (error: unknown) => {
        await traces[Symbol.asyncDispose]();
        throw new ConfigurationError(
          `--receive cannot listen at ${host}:${port}: ${errorMessage(error)}. Choose a free port on an address of this machine`,
          { cause: error },
        );
      });
    return traces;
  }

  /**
   * Requests are marked as sampled only if the service's spans can reach the harness or the user's destination.
   * Otherwise the service would record spans that nobody receives.
   */
  get settings(): ObserverSettings {
    const { scenario, destination, sample, resource, receive = [], readFrom, isUnasked = false } = this.#options;
    const isAsked = !isUnasked && (destination ?? readFrom) !== undefined;
    const wantsSpans = factsOf(scenario.system).isLaunched || receive.length > 0 || isAsked;
    const hasOurNodes = askedFor(scenario).protocol && factsOf(scenario.system).store?.protocol === 'sql';
    const sentContext = hasOurNodes ? 'as sampled' : wantsSpans ? 'always sampled' : 'none';
    return {
      generatorTracing: { destination, sample, resource, sentContext },
      tracing: {
        destination: isUnasked && sample === 0 ? undefined : destination,
        receiver: this.#collection.url,
        receiverAt: (host) => this.#collection.listenAt(host),
      },
    };
  }

  async attach({ scenario, options, system, generators }: LaunchedRun): Promise<void> {
    this.#runId = options.runId ?? basename(options.folder);
    this.#ids = generators.operationIds;
    if (askedFor(scenario).protocol) this.#memberSpans = (await system.spans?.()) ?? [];
  }

  watch({ generators }: LaunchedRun): LoadWatch {
    // The load may have other generators than the survey had.
    this.#ids = [...new Set([...this.#ids, ...generators.operationIds])];
    const sources = [...generators.spans.map(generatorSource), ...this.#memberSpans.map(otlpSource)];
    this.#sources = new SpanSources(sources, (spans) => this.#collection.add(spans));
    return { begin: (load) => this.#begin(load), traced: (event, trace, phase) => this.#ended(event, trace, phase) };
  }

  async collect({ options, measured }: MeasuredRun): Promise<void> {
    options.onStep('collecting traces', 'collecting-traces');
    await this.#gather(measured.recorder.statistics(), options.signal.aborted).catch(this.#noteFailure);
  }

  async finish(run: StoppedRun, { calls }: ObservedEvidence): Promise<Observation> {
    const kept = await this.#keep(run.measured.faults, run.options.folder, calls).catch(this.#noteFailure);
    const ofMembers = run.system.events.filter((event) => event.type === 'traces');
    const counts = [...(await this.#sent()), ...run.histories.traces, ...ofMembers];
    return {
      evidence: { spanLog: this.#spanLog },
      describe: () => (kept ? { traces: withLosses(kept, counts, this.#options) } : {}),
      notes: [...this.#notes, ...(kept ? this.notesOn(kept) : [])],
      telemetryGaps: this.describeRefusals(),
    };
  }

  /** Exports one trace for each route, for a run without a load. */
  async exportCalls(calls: CallAnalysis, folder: string): Promise<ScenarioTraces> {
    await this.#gather([], true);
    return withLosses(await this.#keep([], folder, calls), await this.#sent(), this.#options);
  }

  readonly #noteFailure = (error: unknown): undefined =>
    void this.#notes.push(`the traces could not be kept: ${errorMessage(error)}`);

  /** Starts to fetch the spans of interesting traces. */
  #begin(load: WatchedLoad): void {
    this.#load = load;
    const { clock, scenario } = this.#options;
    const { startedWallMs, plannedFaults, recorder } = load;
    const hasUnknownWork = runsUserCode(scenario) || !factsOf(scenario.system).isLaunched;
    const schedule = new FetchSchedule({ faultsAtMs: plannedFaults.map(({ fault }) => fault.atMs), hasUnknownWork });
    this.#schedule = schedule;
    this.#cancel = every(clock, TICK_MS, () => {
      const isFaultLasting = recorder.faults.all().some(({ endMs }) => endMs === undefined);
      if (schedule.isDue(clock.wallTime() - startedWallMs, isFaultLasting)) void this.#sources.ask(this.#collection.takeWanted());
      else this.#collection.keepCandidates();
    });
  }

  #ended(event: Ended, trace: OperationTrace, phase: Phase): void {
    const offered = new OfferedOperation(event, trace, phase);
    this.#collection.offer(offered);
    this.#schedule?.operationEnded();
    if (event.exchange !== undefined) this.#roundTrips.note(event.load, event.exchange);
    if (this.#export === undefined || !offered.isSampled) return;
    const resource = (this.#resources[trace.generator] ??= resourceOf(
      generatorResource(this.#options.resource, trace.generator),
    ));
    const spans = this.#spansOf(offered);
    const root = known(spans[0], 'the root');
    // The times of an operation are shifted by its think time, and `sentMs` includes the wait for a connection.
    const lateMs = event.sentMs - event.scheduledMs - (event.exchange?.waitMs ?? 0);
    const waits = sampledWait('generator wait', root, root.startMs, root.startMs + lateMs);
    this.#export.addOutgoing([...spans, ...waits].map((span) => outgoingSpan(spanWithoutSecrets(span), resource)));
  }

  /** Chooses the traces to keep, and waits for their spans. Processes that hold spans must still run. */
  async #gather(statistics: readonly Statistic[], isAborted: boolean): Promise<void> {
    this.#cancel();
    const { resource, receive = [] } = this.#options;
    const jaeger = this.#jaeger;
    await this.#collection.gather({
      statistics,
      ownSpans: (operation) => {
        const offered = operation as OfferedOperation;
        return receivedSpans(this.#spansOf(offered), generatorResource(resource, offered.trace.generator));
      },
      ask: (traceIds) => this.#sources.ask(traceIds),
      read: jaeger && (async (traceIds) => this.#collection.add(await jaeger.take(traceIds))),
      expectsSpans: !isAborted && (jaeger !== undefined || receive.length > 0),
      timeoutMs: isAborted ? ABORTED_TIMEOUT_MS : FINISH_TIMEOUT_MS * (jaeger === undefined ? 1 : 2),
    });
  }

  /** Stores and exports the traces that `#gather` chose. Call it when the system has stopped. */
  async #keep(faults: MeasuredRun['measured']['faults'], folder: string, calls?: CallAnalysis): Promise<ScenarioTraces> {
    const { scenario, destination } = this.#options;
    const jaeger = this.#jaeger;
    const traces = await this.#collection.finish({
      faults,
      folder,
      scenario: scenario.name,
      complete: calls?.completeTrace,
      onKept: (spans) => this.#exportKept(spans),
    });
    const examples = withoutSecrets(calls?.passSpans() ?? []);
    // These traces have all calls of their request. A kept iteration may lack those of a request that overlapped another.
    if (examples.some(({ scope }) => scope === LINK_SCOPE)) this.#linkCalls.clear();
    this.#countLinkCalls(examples);
    this.#export?.addOutgoing(outgoingSpans(examples));
    const [withMostCalls] = [...this.#linkCalls].sort(([, a], [, b]) => b - a)[0] ?? [];
    // Stop forwarding sampled spans: any that arrive from now on could not be exported any more.
    this.#ids = [];
    const page = this.#options.page ?? (jaeger && `${jaeger.origin}/trace/{traceId}`);
    return {
      ...traces,
      ...(destination && { sentTo: shownDestination(destination) }),
      ...(destination && withMostCalls !== undefined && { withMostCalls }),
      ...(jaeger && { readFrom: jaeger.origin }),
      ...(page !== undefined && (destination ?? jaeger) && { page }),
    };
  }

  describeRefusals(): string[] {
    const { refused } = this.#collection;
    if (refused === undefined) return [];
    return [
      `Windtunnel refused ${plural(refused.requests, 'request')} with spans, so traces are incomplete: ${refused.firstReason}`,
    ];
  }

  /** Returns notes for the user about a service's spans that did not arrive. */
  notesOn({ spansReceived }: ScenarioTraces): string[] {
    const [address] = this.#options.receive ?? [];
    const { origin, problem } = this.#jaeger ?? {};
    if (problem !== undefined) return [`some traces could not be read from ${origin}: ${problem}`];
    if (this.#hasForeignSpans || spansReceived === 0 || this.#collection.refused !== undefined) return [];
    if (origin !== undefined)
      return [
        `${origin} has no span of the service for these requests: does the service send there, and read the header traceparent?`,
      ];
    return address === undefined
      ? []
      : [
          `no span arrived at port ${address.port}: set the service's OTEL_EXPORTER_OTLP_ENDPOINT to it, and OTEL_EXPORTER_OTLP_PROTOCOL to http/protobuf or grpc, whichever exporter it has. Python's default is grpc`,
        ];
  }

  /**
   * Returns this process's export counts and the receiver's dropped datagrams. Call it when all
   * other processes have sent their spans.
   */
  async #sent(): Promise<TraceCounts[]> {
    await this.#export?.close(FINISH_TIMEOUT_MS);
    const dropped = (await dropsAt(this.#options.destination)) - this.#dropsBefore;
    return [
      ...(this.#export === undefined ? [] : [this.#export.counts]),
      ...(dropped > 0
        ? [
            {
              exported: 0,
              dropped: dropped * SPANS_IN_DATAGRAM,
              problem: `${dropped} UDP datagrams were dropped, because they arrived faster than they could be read`,
            },
          ]
        : []),
    ];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.#memberSpans) member.close();
    this.#cancel();
    this.#jaeger?.close();
    await Promise.all([this.#collection.close(), this.#export?.close(0)]);
  }

  /** Members send their spans only to the harness, which forwards those of sampled traces to the destination. */
  #received(spans: readonly ReceivedSpan[]): void {
    this.#hasForeignSpans ||= spans.length > 0;
    this.#spanLog.add(spans);
    this.#export?.addOutgoing(outgoingSpans(withoutSecrets(spans.filter(({ traceId }) => this.#isSampled(traceId)))));
  }

  /** Exports a kept trace's spans, except those that the destination already has, and spans for its waits. */
  #exportKept(spans: readonly ReceivedSpan[]): void {
    const jaeger = this.#jaeger;
    this.#hasForeignSpans ||= spans.some((span) => isForeign(span) && span.scope !== LINK_SCOPE);
    this.#countLinkCalls(spans);
    const isSent = this.#isSampled(spans[0]?.traceId ?? '');
    const hasRead =
      jaeger !== undefined && hostOf(this.#options.destination) === sameForLoopback(new URL(jaeger.origin).hostname);
    const unsent = spans.filter((span) => (jaeger?.has(span) === true ? !hasRead : !isSent || span.scope === LINK_SCOPE));
    this.#export?.addOutgoing(outgoingSpans([...unsent, ...waitSpans(spans, isSent)]));
  }

  #countLinkCalls(spans: readonly ReceivedSpan[]): void {
    for (const { scope, traceId } of spans)
      if (scope === LINK_SCOPE) this.#linkCalls.set(traceId, (this.#linkCalls.get(traceId) ?? 0) + 1);
  }

  #isSampled(traceId: string): boolean {
    return this.#ids.some((ids) => ids.hasSampled(traceId));
  }

  #spansOf({ traceId, event, phase }: OfferedOperation): readonly Span[] {
    const { scenario } = this.#options;
    const { startedWallMs = 0, recorder } = this.#load ?? {};
    return operationSpans(traceId, event, {
      run: this.#runId,
      scenario: scenario.name,
      startedWallMs,
      phase,
      faults: recorder?.faults.all() ?? [],
      roundTripMs: event.exchange && this.#roundTrips.msOf(event.load, event.exchange),
      requestSpan: workloadKind(known(scenario.loads[event.load], 'a load').workload.kind).requestSpan,
    });
  }
}

/** Jaeger matches all tags of a search on one span, and counts the tags of its process. So every span of the load can be found by its run. */
function withRunInResource(options: RunTracesOptions): RunTracesOptions {
  const { runId, resource, scenario } = options;
  if (runId === undefined) return options;
  return { ...options, resource: { ...resource, 'windtunnel.run': runId, 'windtunnel.scenario': scenario.name } };
}

function hostOf(destination: TraceDestination | undefined): string | undefined {
  if (destination === undefined || destination.kind === 'file') return undefined;
  return sameForLoopback(destination.kind === 'jaeger-udp' ? destination.host : new URL(destination.url).hostname);
}

function sameForLoopback(host: string): string {
  return /^(127\..*|\[?::1\]?)$/.test(host) ? 'localhost' : host;
}

/** Returns how many datagrams the receiver has dropped. Returns 0 unless the receiver uses UDP on this machine. */
async function dropsAt(destination: TraceDestination | undefined): Promise<number> {
  if (destination?.kind !== 'jaeger-udp' || hostOf(destination) !== 'localhost') return 0;
  return droppedDatagrams(destination.port);
}

/** Returns `traces` with the number of spans that were dropped during export, and the reason. */
function withLosses(traces: ScenarioTraces, counts: readonly TraceCounts[], { destination }: TraceOptions): ScenarioTraces {
  const lost = sum(counts, ({ dropped }) => dropped);
  if (lost === 0) return traces;
  const why = counts.find(({ dropped }) => dropped > 0)?.problem ?? 'unknown reason';
  const where = destination && `; traces go to ${shownDestination(destination)}`;
  const before = traces.lostBecause === undefined ? '' : `${traces.lostBecause}; `;
  return { ...traces, spansLost: traces.spansLost + lost, lostBecause: `${before}${why}${where ?? ''}` };
}
