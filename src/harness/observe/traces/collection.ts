// Collects the traces of one scenario, with the receiver, the selection and the store.

import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { sleep } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { safeLine } from '../../../runtime/plain-text.ts';
import type { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import { abortable, withTimeout } from '../../../runtime/wait.ts';
import type { FaultWindow, KeptTrace, ScenarioTraces, Statistic } from '../../result/schema.ts';
import { assemble, type AssembledTrace } from './assembly.ts';
import { addressesWithSpans, BatchDelay, requestsWithoutSpans, USUAL_DELAY_MS } from './awaited-batches.ts';
import type { ReceiverLimits } from './body-reader.ts';
import { failedPaths, pathShares } from './path-shares.ts';
import { percentilesOf } from './percentiles.ts';
import { type ReceivedSpan, withoutSecrets } from './received-span.ts';
import { type OnSignal, type ReceiverOptions, startTraceReceiver, type TraceReceiver } from './receiver.ts';
import { type ChosenTrace, type EndedOperation, type SelectionLimits, TraceSelection } from './selection.ts';
import { wasGivenUp } from './span-names.ts';
import { writeTraces, TRACES_FILE } from './trace-file.ts';
import { type StoreLimits, TraceStore } from './trace-store.ts';

export interface CollectionOptions {
  readonly random: Random;
  readonly clock: Clock;
  /** Called with every batch of spans that arrives, before secrets are hidden. Must not throw. */
  readonly onSpans?: ((spans: readonly ReceivedSpan[]) => void) | undefined;
  readonly onSignal?: OnSignal | undefined;
  readonly limits?: {
    readonly receiver?: Partial<ReceiverLimits>;
    readonly selection?: Partial<SelectionLimits>;
    readonly store?: Partial<StoreLimits>;
  };
}

export interface GatherOptions {
  /** Statistics of the whole scenario, for its percentiles. */
  readonly statistics: readonly Statistic[];
  /** Asks all processes for their spans of these traces, and adds them. May take long. */
  readonly ask: (traceIds: readonly string[]) => Promise<void>;
  /** Like `ask`, for a trace store such as Jaeger, which has the spans only after the system has sent its last batch. */
  readonly read?: ((traceIds: readonly string[]) => Promise<void>) | undefined;
  /** Whether the user said that the system sends spans. If so, `gather` waits for spans even if no span has arrived yet. */
  readonly expectsSpans?: boolean;
  /** Returns spans of a chosen operation that are known without asking a process. Default: none. */
  readonly ownSpans?: (operation: EndedOperation) => readonly ReceivedSpan[];
  /** Milliseconds to wait for spans in flight. Default 10 s. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

export interface FinishOptions {
  /** Folder of run.json. The file goes to the folder `scenario` below it. */
  readonly folder: string;
  readonly scenario: string;
  /** Faults that may explain missing spans. */
  readonly faults: readonly Pick<FaultWindow, 'kind' | 'nodes' | 'startMs'>[];
  /** Returns further spans for a kept trace, such as the calls that links have read. */
  readonly complete?: ((spans: readonly ReceivedSpan[]) => readonly ReceivedSpan[]) | undefined;
  readonly onKept?: (spans: readonly ReceivedSpan[]) => void;
}

/** After this time without a new span, `gather` stops waiting for missing spans. */
const QUIET_MS = 1_500;
const POLL_MS = 50;
const READ_POLL_MS = 1_000;
/** Spans up to this age may not have been fetched yet, so they are lost if a fault kills their process. */
const UNASKED_MS = 2_000;

/** A reason may quote the sender's path or header. */
const MAX_REASON = 300;

interface RefusedSpans {
  readonly requests: number;
  readonly firstReason: string;
}

export class TraceCollection {
  readonly #clock: Clock;
  readonly #onSpans: CollectionOptions['onSpans'];
  readonly #receiving: ReceiverOptions;
  /** One receiver for each address of this machine. The first listens on loopback. */
  readonly #receivers: TraceReceiver[] = [];
  #refused: RefusedSpans | undefined;
  readonly #selection: TraceSelection;
  readonly #store: TraceStore;
  /** Ids of the candidate traces (those that may be kept) that `takeWanted` has not returned yet. */
  readonly #unasked = new Set<string>();
  readonly #delay = new BatchDelay();
  #chosen: readonly ChosenTrace[] = [];

  private constructor({ random, clock, limits = {}, onSpans, onSignal }: CollectionOptions) {
    this.#clock = clock;
    this.#onSpans = onSpans;
    this.#receiving = { onSpans: (spans) => this.#receive(spans), onSignal, limits: limits.receiver ?? {} };
    this.#selection = new TraceSelection(random, limits.selection);
    this.#store = new TraceStore(limits.store);
  }

  /** Creates a collection whose receiver listens on loopback. Rejects if it cannot listen. */
  static async start(options: CollectionOptions): Promise<TraceCollection> {
    const collection = new TraceCollection(options);
    await collection.listenAt('127.0.0.1');
    return collection;
  }

  /** Also receives at another address of this machine. Resolves with the URL, or rejects. */
  async listenAt(host: string, port = 0): Promise<string> {
    const receiver = await startTraceReceiver({
      ...this.#receiving,
      onRefusedSpans: (reason) => this.#countRefusal(reason),
      host,
      port,
    });
    this.#receivers.push(receiver);
    return receiver.url;
  }

  /** Undefined unless a receiver has refused spans. */
  get refused(): RefusedSpans | undefined {
    return this.#refused;
  }

  #countRefusal(reason: string): void {
    const { requests = 0, firstReason = safeLine(reason, MAX_REASON) } = this.#refused ?? {};
    this.#refused = { requests: requests + 1, firstReason };
  }

  get url(): string {
    return known(this.#receivers[0], 'a collection listens').url;
  }

  /** Offers an ended operation as a candidate for keeping. Its spans have not been fetched yet. */
  offer(operation: EndedOperation): void {
    this.#selection.offer(operation);
  }

  add(spans: readonly ReceivedSpan[]): void {
    this.#store.add(spans);
  }

  /**
   * Tells the store which traces have become candidates. Call it every second, because the store soon drops the spans of other
   * traces.
   */
  keepCandidates(): void {
    const [forgotten, wanted] = [this.#selection.takeForgotten(), this.#selection.take()];
    this.#store.forget(forgotten);
    this.#store.want(wanted);
    for (const traceId of forgotten) this.#unasked.delete(traceId);
    for (const traceId of wanted) this.#unasked.add(traceId);
  }

  /** Returns the traces to ask every process for: candidates that are new since the last call. */
  takeWanted(): string[] {
    this.keepCandidates();
    const wanted = [...this.#unasked];
    this.#unasked.clear();
    return wanted;
  }

  /**
   * Chooses the traces to keep, and waits for their spans. The processes must still run. Rejects
   * with the signal's reason.
   */
  async gather(options: GatherOptions): Promise<void> {
    const { ask, read, signal, timeoutMs = 10_000, expectsSpans = false } = options;
    const chosen = (this.#chosen = this.#selection.choose(percentilesOf(options.statistics)));
    this.#store.want(chosen.map(({ traceId }) => traceId));
    this.#store.add(chosen.flatMap(({ offered }) => options.ownSpans?.(offered) ?? []));
    const beganMs = this.#clock.now();
    const untilMs = beganMs + timeoutMs;
    let [received, quietSinceMs] = [-1, 0];
    for (let open = chosen; open.length > 0;) {
      const traceIds = open.map(({ traceId }) => traceId);
      await waitAtMost(this.#clock, untilMs - this.#clock.now(), ask(traceIds), signal);
      // Wait for the services' last batch, because a trace does not show whether a service has more spans to send.
      const lastBatchMs = Math.min(untilMs, beganMs + (this.#delay.longestMs ?? (expectsSpans ? USUAL_DELAY_MS : 0)));
      if (this.#clock.now() < lastBatchMs) await sleep(this.#clock, lastBatchMs - this.#clock.now(), signal);
      const before = new Map(traceIds.map((traceId) => [traceId, this.#store.spansOf(traceId).length]));
      if (read !== undefined) await waitAtMost(this.#clock, untilMs - this.#clock.now(), read(traceIds), signal);
      const nowMs = this.#clock.now();
      const { counts } = this.#store;
      if (counts.received !== received) [received, quietSinceMs] = [counts.received, nowMs];
      // A trace that is still growing is read again: a store such as Jaeger writes spans one by one, and a missing leaf span
      // leaves no sign.
      const hasGrown = (traceId: string): boolean =>
        read !== undefined && this.#store.spansOf(traceId).length > (before.get(traceId) ?? Infinity);
      open = this.#assembled((traceId) => this.#store.spansOf(traceId)).filter(
        ({ trace, isOpen }) => isOpen || trace.missing.length > 0 || hasGrown(trace.traceId),
      );
      if (nowMs - quietSinceMs >= QUIET_MS || nowMs >= untilMs) return;
      await sleep(this.#clock, read === undefined ? POLL_MS : READ_POLL_MS, signal);
    }
  }

  /**
   * Writes the file of the traces that `gather` chose, and returns the summary. Call it after the members have stopped, because
   * many members send their last spans as they stop. If the file cannot be written, its spans count as lost.
   */
  async finish(options: FinishOptions): Promise<ScenarioTraces> {
    const all = this.#assembled((traceId) => {
      const spans = this.#store.spansOf(traceId);
      return withoutSecrets([...spans, ...(options.complete?.(spans) ?? [])]);
    });
    const kept = all.filter(({ trace }) => trace.spans.length > 0);
    const loss = await writeKept(
      join(options.folder, options.scenario, TRACES_FILE),
      kept.map(({ trace }) => trace),
    );
    for (const { trace } of kept) options.onKept?.(trace.spans);
    const list = all.map(({ trace, ...chosen }): KeptTrace => {
      const { traceId, keptFor, load, operation, phase, outcome, code, startMs, responseMs, serviceMs } = chosen;
      const missing = explainedMissing(trace, chosen, options.faults);
      return {
        traceId,
        keptFor: [...keptFor],
        load,
        operation,
        phase,
        outcome,
        ...(code !== undefined && { code }),
        startMs,
        responseMs,
        serviceMs,
        ...(missing.length > 0 && { missing }),
      };
    });
    const failed = failedPaths(all);
    const { received, dropped } = this.#store.counts;
    return {
      ...(kept.length > 0 && loss === undefined && { file: `${options.scenario}/${TRACES_FILE}` }),
      kept: list.length,
      incomplete: list.filter(({ missing }) => missing !== undefined).length,
      spansReceived: received,
      spansDropped: dropped,
      spansLost: 0,
      ...loss,
      list,
      criticalPaths: pathShares(all),
      ...(failed.length > 0 && { failedPaths: failed }),
    };
  }

  async close(): Promise<void> {
    await Promise.all(this.#receivers.map((receiver) => receiver.close()));
  }

  #receive(spans: readonly ReceivedSpan[]): number {
    this.#delay.note(spans, this.#clock.wallTime());
    // Register new candidates first. Otherwise a burst of spans could push the candidates' spans out of the store's buffer.
    this.keepCandidates();
    this.#onSpans?.(spans);
    return this.#store.add(spans);
  }

  /**
   * Assembles the chosen traces. `isOpen` is true if a service that sends spans has not yet sent
   * its span for a request.
   */
  #assembled(
    spansOf: (traceId: string) => readonly ReceivedSpan[],
  ): (ChosenTrace & { trace: AssembledTrace; isOpen: boolean })[] {
    const all = this.#chosen.map((operation) => ({
      ...operation,
      trace: assemble(operation.traceId, spansOf(operation.traceId)),
    }));
    const served = all.flatMap(({ trace }) => addressesWithSpans(trace));
    return all.map(({ trace, ...operation }) => {
      const unserved = requestsWithoutSpans(trace, served);
      const missing = [
        ...trace.missing,
        // A cancelled request may never have reached the server, so its server span does not count as missing.
        ...(unserved.some((request) => !wasGivenUp(request)) ? ["the service's span of the request"] : []),
        ...(this.#store.hasHoles(trace.traceId) ? ['spans that were dropped because too many arrived'] : []),
      ];
      return { ...operation, trace: { ...trace, missing }, isOpen: unserved.length > 0 };
    });
  }
}

/** Writes the kept traces. If that fails, returns the number of lost spans and the reason. */
async function writeKept(
  path: string,
  traces: readonly AssembledTrace[],
): Promise<Pick<ScenarioTraces, 'spansLost' | 'lostBecause'> | undefined> {
  try {
    if (traces.length > 0) await writeTraces(path, traces);
    return undefined;
  } catch (error) {
    const spansLost = sum(traces, ({ spans }) => spans.length);
    return { spansLost, lostBecause: `${TRACES_FILE} could not be written: ${errorMessage(error)}` };
  }
}

/** Waits for `work`, but at most `timeoutMs`. Rejects like `work`, or with the signal's reason. */
function waitAtMost(clock: Clock, timeoutMs: number, work: Promise<void>, signal?: AbortSignal): Promise<void> {
  return withTimeout(clock, Math.max(0, timeoutMs), signal === undefined ? work : abortable(work, signal), () => {});
}

/** Says which spans are missing, and which processes were killed at that time. */
function explainedMissing(
  { missing }: AssembledTrace,
  { startMs, responseMs }: EndedOperation,
  faults: FinishOptions['faults'],
): string[] {
  if (missing.length === 0) return [];
  const killed = faults.filter(
    ({ kind, startMs: killedMs }) => kind === 'crash' && killedMs >= startMs && killedMs <= startMs + responseMs + UNASKED_MS,
  );
  return [
    ...missing,
    ...killed.map(
      ({ nodes, startMs: killedMs }) =>
        `${nodes.join(', ')} was killed at ${formatDuration(killedMs)} before it had sent its last spans`,
    ),
  ];
}
