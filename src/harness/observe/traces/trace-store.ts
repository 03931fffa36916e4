// Keeps arrived spans by trace, in limited memory. Spans of the traces that were requested with `want` are kept. Other spans wait
// in a separate buffer, because a system may export spans before their trace is requested. That buffer drops the oldest trace
// first.

import type { ReceivedSpan } from './received-span.ts';

export interface StoreLimits {
  /** Limits for wanted traces. */
  readonly spans: number;
  readonly bytes: number;
  /** Limits for the buffer of traces that have not been requested with `want`. */
  readonly waitingSpans: number;
  readonly waitingBytes: number;
  readonly spansOfOneTrace: number;
}

export const STORE_LIMITS: StoreLimits = {
  spans: 200_000,
  bytes: 128 * 2 ** 20,
  waitingSpans: 50_000,
  waitingBytes: 64 * 2 ** 20,
  spansOfOneTrace: 2_000,
};

export interface StoreCounts {
  /** All spans that arrived, including duplicates. */
  readonly received: number;
  /** Spans of wanted traces for which there was no room. */
  readonly dropped: number;
  /** Spans that were dropped because their trace was not wanted by then. */
  readonly unwanted: number;
}

/** Number of dropped trace ids in one generation of `#released`. They are remembered in case such a trace is wanted later. */
const MAX_RELEASED = 50_000;

interface StoredTrace {
  readonly spans: Map<string, ReceivedSpan>;
  bytes: number;
  /** Whether some of its spans were dropped. */
  hasHoles?: boolean;
}

export class TraceStore {
  readonly #limits: StoreLimits;
  /** The traces that were requested with `want`, by id. */
  readonly #kept = new Map<string, StoredTrace>();
  readonly #waiting = new Map<string, StoredTrace>();
  /**
   * Ids of the traces that were dropped from the waiting buffer: a newer and an older set. The older is discarded when the newer
   * is full.
   */
  #released = [new Set<string>(), new Set<string>()] as const;
  #spans = 0;
  #bytes = 0;
  #waitingSpans = 0;
  #waitingBytes = 0;
  #received = 0;
  #dropped = 0;
  #unwanted = 0;

  constructor(limits: Partial<StoreLimits> = {}) {
    this.#limits = { ...STORE_LIMITS, ...limits };
  }

  get counts(): StoreCounts {
    return { received: this.#received, dropped: this.#dropped, unwanted: this.#unwanted };
  }

  /** Number of spans in memory, including waiting ones. */
  get size(): number {
    return this.#spans + this.#waitingSpans;
  }

  /** Keeps spans of these traces from now on, including their spans that are already in the waiting buffer. */
  want(traceIds: Iterable<string>): void {
    for (const traceId of traceIds) {
      if (this.#kept.has(traceId)) continue;
      const trace: StoredTrace = { spans: new Map(), bytes: 0, hasHoles: this.#released.some((ids) => ids.has(traceId)) };
      this.#kept.set(traceId, trace);
      const waiting = this.#waiting.get(traceId);
      if (waiting === undefined) continue;
      this.#release(traceId, waiting);
      for (const span of waiting.spans.values()) this.#store(trace, span);
    }
  }

  forget(traceIds: Iterable<string>): void {
    for (const traceId of traceIds) {
      const trace = this.#kept.get(traceId);
      if (trace === undefined) continue;
      this.#kept.delete(traceId);
      this.#spans -= trace.spans.size;
      this.#bytes -= trace.bytes;
    }
  }

  /** Returns how many spans were dropped for lack of room. */
  add(spans: readonly ReceivedSpan[]): number {
    const before = this.#dropped;
    for (const [resource, own] of Map.groupBy(spans, (span) => span.resource))
      if (!resourceShares.has(resource)) resourceShares.set(resource, Math.ceil(sizeOfAttributes(resource) / own.length));
    for (const span of spans) {
      this.#received++;
      const trace = this.#kept.get(span.traceId);
      if (trace === undefined) this.#wait(span);
      else this.#store(trace, span);
    }
    return this.#dropped - before;
  }

  /** The spans of a wanted trace, in the order of arrival. */
  spansOf(traceId: string): readonly ReceivedSpan[] {
    return [...(this.#kept.get(traceId)?.spans.values() ?? [])];
  }

  /** Whether spans of a wanted trace were dropped. Their time would wrongly appear as their parent's self time. */
  hasHoles(traceId: string): boolean {
    return this.#kept.get(traceId)?.hasHoles === true;
  }

  #store(trace: StoredTrace, span: ReceivedSpan): void {
    // Skip duplicates: senders repeat requests that got no response.
    if (trace.spans.has(span.spanId)) return;
    const bytes = sizeOf(span);
    const { spans, bytes: most, spansOfOneTrace } = this.#limits;
    if (this.#spans >= spans || this.#bytes + bytes > most || trace.spans.size >= spansOfOneTrace) {
      this.#dropped++;
      // A trace that only exceeds the limit of spans per trace does not count as having holes. The spans that were kept still
      // show why it has so many.
      trace.hasHoles ||= trace.spans.size < spansOfOneTrace;
      return;
    }
    trace.spans.set(span.spanId, span);
    trace.bytes += bytes;
    this.#spans++;
    this.#bytes += bytes;
  }

  #wait(span: ReceivedSpan): void {
    const trace = this.#waiting.getOrInsertComputed(span.traceId, () => ({ spans: new Map(), bytes: 0 }));
    if (trace.spans.has(span.spanId)) return;
    const bytes = sizeOf(span);
    trace.spans.set(span.spanId, span);
    trace.bytes += bytes;
    this.#waitingSpans++;
    this.#waitingBytes += bytes;
    for (const [traceId, oldest] of this.#waiting) {
      if (this.#waitingSpans <= this.#limits.waitingSpans && this.#waitingBytes <= this.#limits.waitingBytes) break;
      this.#release(traceId, oldest);
      this.#unwanted += oldest.spans.size;
      const [young] = this.#released;
      if (young.add(traceId).size >= MAX_RELEASED) this.#released = [new Set(), young];
    }
  }

  #release(traceId: string, trace: StoredTrace): void {
    this.#waiting.delete(traceId);
    this.#waitingSpans -= trace.spans.size;
    this.#waitingBytes -= trace.bytes;
  }
}

/** Each span's share of the memory of its resource attributes, in bytes. The spans of one batch share one resource. */
const resourceShares = new WeakMap<ReceivedSpan['resource'], number>();

/** Approximate memory of a span in bytes. */
function sizeOf({ name, attributes, resource, links = [], events = [], error = '' }: ReceivedSpan): number {
  let bytes = 400 + 2 * (name.length + error.length) + 200 * links.length + (resourceShares.get(resource) ?? 0);
  for (const event of events) bytes += 2 * event.name.length + sizeOfAttributes(event.attributes);
  return bytes + sizeOfAttributes(attributes);
}

function sizeOfAttributes(attributes: ReceivedSpan['attributes']): number {
  let bytes = 100;
  for (const [key, value] of Object.entries(attributes))
    bytes += 32 + 2 * (key.length + (typeof value === 'string' ? value.length : 4));
  return bytes;
}
