// Receives finished work from code with a tracer. Nothing is patched, and code without a tracer
// pays nothing. Few traces are ever viewed, so spans are built only on demand.

import { BusyLoop } from './busy-loop.ts';
import { type AttributesOf, type SpanName, SPANS } from './catalogue.ts';
import type { DistributedContext } from './context.ts';
import type { Row } from './rows.ts';
import type { AttributeValue, Span, SpanEvent } from './span.ts';
import { cryptoIds, type IdSource } from './trace-ids.ts';

/** A finished piece of work that belongs to a trace. */
export interface TracedWork {
  readonly traceId: string;
  /** Whether head sampling chose the trace. */
  readonly sampled: boolean;
  /** Makes the spans. Called up to seconds later. Spans may get new ids in each call. */
  draw(): readonly Span[];
  /** Returns the work as a row, if it fits into one. For frequent work. */
  pack?(): PackedWork | undefined;
  /** Export this work but do not store it, because it is reported again when its trace is taken. */
  readonly isRepeated?: boolean;
}

export interface PackedWork<Content extends Row = Row> extends Row<Content['numbers'], Content['shared']> {
  /** Restores the work. It gets a copy of the row, without `this`. */
  unpack(this: void, row: Content): TracedWork;
}

export interface TracerOptions {
  /** Milliseconds since the Unix epoch, on a clock that the trace's processes share if possible. */
  readonly wallTime: () => number;
  readonly onWork: (work: TracedWork) => void;
  /** Total time that the event loop has waited for events, milliseconds. Default: this thread's. */
  readonly idleMs?: () => number;
}

export class Tracer {
  /** See `TracerOptions.wallTime`. */
  readonly now: () => number;
  /** Call its `look` when a message arrives, because the message may have waited that long. */
  readonly loop: BusyLoop;
  readonly #onWork: TracerOptions['onWork'];

  constructor({ wallTime, onWork, idleMs }: TracerOptions) {
    this.now = wallTime;
    this.loop = new BusyLoop(wallTime(), idleMs);
    this.#onWork = onWork;
  }

  /** @param nowMs the reading of `now`, if the caller has it */
  ended(work: TracedWork, nowMs = this.now()): void {
    this.#onWork(work);
    this.loop.look(nowMs);
  }
}

export interface DrawnSpan<Kind extends SpanName> {
  /** Span name, by default the name of its kind. Must have low cardinality. */
  readonly name?: string;
  /** Default: a new one. */
  readonly spanId?: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes?: AttributesOf<Kind>;
  readonly events?: readonly SpanEvent[];
  /** Error code. Must have low cardinality. */
  readonly error?: string | undefined;
}

/**
 * Makes the spans of one trace, in Jaeger's whole microseconds. If one ends as the next begins, the
 * next begins a microsecond later, because Jaeger's critical path leads only to spans that ended
 * earlier.
 */
export class Drawing {
  readonly spans: Span[] = [];
  readonly #trace: Pick<DistributedContext, 'traceId' | 'random'>;
  readonly #ids: IdSource;

  constructor(trace: Pick<DistributedContext, 'traceId' | 'random'>, ids = cryptoIds) {
    this.#trace = trace;
    this.#ids = ids;
  }

  /** Makes an id for a span that is added after its children. */
  newSpanId(): string {
    return this.#ids.spanId();
  }

  /** Adds a span and returns its id. @param parentSpanId undefined at the root of a trace */
  add<Kind extends SpanName>(kind: Kind, parentSpanId: string | undefined, span: DrawnSpan<Kind>): string {
    const { name = kind, spanId = this.newSpanId(), startMs, endMs, attributes = {}, events, error } = span;
    const { traceId, random } = this.#trace;
    const startUs = Math.floor(startMs * 1_000) + 1;
    const endUs = Math.max(startUs, Math.floor(endMs * 1_000));
    this.spans.push({
      name,
      kind: SPANS[kind].kind,
      traceId,
      spanId,
      parentSpanId,
      random,
      startMs: startUs / 1_000,
      endMs: endUs / 1_000,
      attributes: attributesOf(attributes, error),
      events,
      error,
    });
    return spanId;
  }
}

/** Leaves out absent attributes, and adds the error. */
function attributesOf(
  given: Readonly<Record<string, AttributeValue | undefined>>,
  error: string | undefined,
): Span['attributes'] {
  let isComplete = error === undefined;
  for (const key in given) isComplete &&= given[key] !== undefined;
  if (isComplete) return given as Span['attributes'];
  const attributes: Record<string, AttributeValue> = {};
  for (const key in given) {
    const value = given[key];
    if (value !== undefined) attributes[key] = value;
  }
  if (error !== undefined) attributes['error.type'] = error;
  return attributes;
}
