// Collects the traces of one scenario, with the receiver, the selection and the store.

import { join } from 'node:path';
import type { Clock } from '../../runtime/clock.ts';
import { sleep } from '../../runtime/clock.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { Random } from '../../runtime/random.ts';
import { attributesWithoutSecrets, spanWithoutSecrets } from '../../telemetry/span-secrets.ts';
import { unexplainedPaths } from '../result/evidence.ts';
import type { FaultWindow, KeptTrace, ScenarioResult, ScenarioTraces, Statistic } from '../result/schema.ts';
import { assemble, type AssembledTrace } from './assembly.ts';
import { pathShares } from './path-shares.ts';
import { percentilesOf } from './percentiles.ts';
import type { ReceivedSpan } from './received-span.ts';
import { type ReceiverLimits, startTraceReceiver, type TraceReceiver } from './receiver.ts';
import { type ChosenTrace, type EndedOperation, type SelectionLimits, TraceSelection } from './selection.ts';
import { writeTraces, TRACES_FILE } from './trace-file.ts';
import { type StoreLimits, TraceStore } from './trace-store.ts';

export interface CollectionOptions {
  readonly random: Random;
  readonly clock: Clock;
  readonly limits?: {
    readonly receiver?: Partial<ReceiverLimits>;
    readonly selection?: Partial<SelectionLimits>;
    readonly store?: Partial<StoreLimits>;
  };
}

export interface FinishOptions {
  /** Statistics of the whole scenario, for its percentiles. */
  readonly statistics: readonly Statistic[];
  /** Asks all processes for their spans of these traces, and adds them. May take long. */
  readonly ask: (traceIds: readonly string[]) => Promise<void>;
  /** Folder of run.json. The file goes to the folder `scenario` below it. */
  readonly folder: string;
  readonly scenario: string;
  /** Faults that may explain missing spans. */
  readonly faults: readonly Pick<FaultWindow, 'kind' | 'nodes' | 'startMs'>[];
  /** Returns spans of a chosen operation that are known without asking a process. Default: none. */
  readonly ownSpans?: (operation: EndedOperation) => readonly ReceivedSpan[];
  readonly onKept?: (spans: readonly ReceivedSpan[]) => void;
  /** Milliseconds to wait for spans in flight. Default 10 s. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** Silence after which no more spans are expected. Other systems send them at any time. */
const QUIET_MS = 1_500;
const POLL_MS = 50;
/** Age up to which a fault may kill spans with their process, because nobody asked for them yet. */
const UNASKED_MS = 2_000;

export class TraceCollection {
  readonly #clock: Clock;
  readonly #receiver: TraceReceiver;
  readonly #listen: (host: string) => Promise<TraceReceiver>;
  /** Receivers at other addresses of this machine. */
  readonly #others: TraceReceiver[] = [];
  readonly #selection: TraceSelection;
  readonly #store: TraceStore;
  /** Candidates that `takeWanted` has not returned yet. */
  readonly #unasked = new Set<string>();
  readonly #shownResources = new WeakMap<ReceivedSpan['resource'], ReceivedSpan['resource']>();

  private constructor(
    clock: Clock,
    receiver: TraceReceiver,
    listen: (host: string) => Promise<TraceReceiver>,
    selection: TraceSelection,
    store: TraceStore,
  ) {
    this.#clock = clock;
    this.#receiver = receiver;
    this.#listen = listen;
    this.#selection = selection;
    this.#store = store;
  }

  /** Rejects if it cannot listen. */
  static async start({ random, clock, limits = {} }: CollectionOptions): Promise<TraceCollection> {
    const store = new TraceStore(limits.store);
    const listen = (host?: string) =>
      startTraceReceiver({
        onSpans: (spans) => store.add(spans),
        limits: limits.receiver ?? {},
        ...(host !== undefined && { host }),
      });
    return new TraceCollection(clock, await listen(), listen, new TraceSelection(random, limits.selection), store);
  }

  /** Also receives spans at another address of this machine. Resolves with the URL, or rejects. */
  async listenAt(host: string): Promise<string> {
    const receiver = await this.#listen(host);
    this.#others.push(receiver);
    return receiver.url;
  }

  get url(): string {
    return this.#receiver.url;
  }

  /** Reports an ended operation, whose spans are still at the processes. */
  offer(operation: EndedOperation): void {
    this.#selection.offer(operation);
  }

  add(spans: readonly ReceivedSpan[]): void {
    this.#store.add(spans);
  }

  /** Keeps the spans of new candidates. Call it every second, as other spans wait only briefly. */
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
   * Chooses the traces to keep, waits for their spans, writes the file and returns the summary. The
   * processes must still run. If the file cannot be written, its spans count as lost. Rejects with
   * the signal's reason.
   */
  async finish(options: FinishOptions): Promise<ScenarioTraces> {
    const chosen = this.#selection.choose(percentilesOf(options.statistics));
    this.#store.want(chosen.map(({ traceId }) => traceId));
    this.#store.add(chosen.flatMap(({ offered }) => options.ownSpans?.(offered) ?? []));
    await this.#gather(chosen, options);
    const all = chosen.map((operation) => ({
      ...operation,
      trace: assemble(operation.traceId, this.#shownSpansOf(operation.traceId)),
    }));
    const kept = all.filter(({ trace }) => trace.spans.length > 0);
    const loss = await writeKept(
      join(options.folder, options.scenario, TRACES_FILE),
      kept.map(({ trace }) => trace),
    );
    for (const { trace } of kept) options.onKept?.(trace.spans);
    const list = all.map(({ trace, ...chosen }): KeptTrace => {
      const { traceId, keptFor, load, operation, phase, outcome, startMs, responseMs, serviceMs } = chosen;
      const missing = explainedMissing(trace, chosen, options.faults);
      return {
        traceId,
        keptFor: [...keptFor],
        load,
        operation,
        phase,
        outcome,
        startMs,
        responseMs,
        serviceMs,
        ...(missing.length > 0 && { missing }),
      };
    });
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
    };
  }

  async close(): Promise<void> {
    await Promise.all([this.#receiver, ...this.#others].map((receiver) => receiver.close()));
  }

  #shownSpansOf(traceId: string): ReceivedSpan[] {
    return this.#store.spansOf(traceId).map((span) => {
      const resource = this.#shownResources.get(span.resource) ?? attributesWithoutSecrets(span.resource);
      this.#shownResources.set(span.resource, resource);
      return { ...spanWithoutSecrets(span), resource };
    });
  }

  async #gather(chosen: readonly ChosenTrace[], { ask, timeoutMs = 10_000, signal }: FinishOptions): Promise<void> {
    const untilMs = this.#clock.now() + timeoutMs;
    let [received, quietSinceMs] = [-1, 0];
    let open = chosen;
    while (open.length > 0) {
      const asked = ask(open.map(({ traceId }) => traceId));
      await atMost(this.#clock, untilMs - this.#clock.now(), asked, signal);
      const nowMs = this.#clock.now();
      const { counts } = this.#store;
      if (counts.received !== received) [received, quietSinceMs] = [counts.received, nowMs];
      open = open.filter(({ traceId }) => assemble(traceId, this.#store.spansOf(traceId)).missing.length > 0);
      if (nowMs - quietSinceMs >= QUIET_MS || nowMs >= untilMs) return;
      await sleep(this.#clock, POLL_MS, signal);
    }
  }
}

/** Returns the loss if the file cannot be written. */
async function writeKept(
  path: string,
  traces: readonly AssembledTrace[],
): Promise<Pick<ScenarioTraces, 'spansLost' | 'lostBecause'> | undefined> {
  try {
    if (traces.length > 0) await writeTraces(path, traces);
    return undefined;
  } catch (error) {
    const spansLost = traces.reduce((sum, { spans }) => sum + spans.length, 0);
    return { spansLost, lostBecause: `${TRACES_FILE} could not be written: ${errorMessage(error)}` };
  }
}

/** Waits for `what`, but at most `longestMs`. Rejects like `what`, or with the signal's reason. */
async function atMost(clock: Clock, longestMs: number, what: Promise<void>, signal?: AbortSignal): Promise<void> {
  const over = new AbortController();
  try {
    await Promise.race([what, sleep(clock, Math.max(0, longestMs), AbortSignal.any([over.signal, ...(signal ? [signal] : [])]))]);
  } finally {
    over.abort();
  }
}

/** What is missing, and which processes were killed at that time. */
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
      ({ nodes, startMs: killedMs }) => `${nodes.join(', ')} was killed at ${formatDuration(killedMs)} with the spans it held`,
    ),
  ];
}

/**
 * Returns 'complete' if no span was lost, most of the time at p99 is accounted for, and there is a
 * complete trace of a slowest request for every load and phase after the warm-up that has any.
 */
export function explainedBy(
  traces: Pick<ScenarioTraces, 'list' | 'criticalPaths' | 'spansLost' | 'spansDropped'>,
): ScenarioResult['verdicts']['explained'] {
  const { list, spansLost, spansDropped } = traces;
  if (spansLost + spansDropped > 0 || unexplainedPaths(traces).length > 0) return 'partial';
  const slowest = list.filter(({ keptFor, phase }) => keptFor.includes('slowest') && phase !== 'warmup');
  const key = ({ load, phase }: KeptTrace) => JSON.stringify([load, phase]);
  const whole = new Set(slowest.filter(({ missing }) => missing === undefined).map(key));
  return slowest.length > 0 && slowest.every((each) => whole.has(key(each))) ? 'complete' : 'partial';
}
