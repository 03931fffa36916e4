// Traces one request that is a part of an operation.

import {
  type BinaryTraceparent,
  childOf,
  fromBinary,
  isSampled,
  toBinary,
  traceIdOf,
} from '../../../telemetry/binary-traceparent.ts';
import { DistributedContext } from '../../../telemetry/context.ts';
import { currentAnyContext } from '../../../telemetry/current-context.ts';
import { orAbsent, type Row } from '../../../telemetry/rows.ts';
import { Drawing, type PackedWork, type TracedWork, type Tracer } from '../../../telemetry/tracer.ts';
import type { Span } from '../../../telemetry/span.ts';
import { belowUserSpan } from '../../../telemetry/user-spans.ts';
import type { Exchange, RequestLine } from '../operation.ts';
import { drawRequest, type RequestSpan } from '../request-span.ts';

/** A successful request. The row's `caller` has the request's own span id. */
type PackedRequest = Row<
  readonly [
    startMs: number,
    endMs: number,
    parent0: number,
    parent1: number,
    waitMs: number,
    status: number,
    loopMs: number,
    resent: number,
  ],
  readonly [describe: RequestSpan, name: string | undefined, line: RequestLine | undefined]
>;

export class RequestTrace implements TracedWork {
  /** The trace context to send with the request. */
  readonly context: BinaryTraceparent;
  readonly #caller: BinaryTraceparent;
  readonly #tracer: Tracer | undefined;
  readonly #describe: RequestSpan;
  readonly #name: string | undefined;
  readonly #startMs: number;
  #endMs = 0;
  #error: string | undefined;
  #exchange: Exchange | undefined;

  private constructor(caller: BinaryTraceparent, tracer: Tracer | undefined, describe: RequestSpan, name: string | undefined) {
    this.context = tracer === undefined ? caller : childOf(caller);
    this.#caller = caller;
    this.#tracer = tracer;
    this.#describe = describe;
    this.#name = name;
    this.#startMs = tracer?.now() ?? 0;
  }

  /**
   * Begins a span as a child of the user's current span, or else of the operation's span. Returns undefined outside a trace.
   * @param name default: the request's method
   */
  static begin(tracer: Tracer | undefined, describe: RequestSpan, name: string | undefined): RequestTrace | undefined {
    const caller = belowUserSpan(currentAnyContext);
    return caller && new RequestTrace(caller instanceof DistributedContext ? toBinary(caller) : caller, tracer, describe, name);
  }

  get traceId(): string {
    return traceIdOf(this.context);
  }

  get sampled(): boolean {
    return isSampled(this.context);
  }

  /**
   * Ends the span.
   * @param error the error code, if the request has failed
   */
  end(error: string | undefined, exchange: Exchange | undefined): void {
    if (this.#tracer === undefined) return;
    this.#endMs = this.#tracer.now();
    this.#error = error;
    this.#exchange = exchange;
    this.#tracer.ended(this, this.#endMs);
  }

  pack(): PackedWork<PackedRequest> | undefined {
    const { waitMs = NaN, status = NaN, loopMs = NaN, resent = NaN, line, serverTiming } = this.#exchange ?? {};
    if (this.#error !== undefined || serverTiming !== undefined) return undefined;
    return {
      caller: this.context,
      numbers: [this.#startMs, this.#endMs, this.#caller[4], this.#caller[5], waitMs, status, loopMs, resent],
      shared: [this.#describe, this.#name, line],
      unpack,
    };
  }

  draw(): readonly Span[] {
    const context = fromBinary(this.context);
    const { spanId } = context;
    const drawing = new Drawing(context);
    const request = { spanId, startMs: this.#startMs, endMs: this.#endMs, error: this.#error, exchange: this.#exchange };
    drawRequest(drawing, fromBinary(this.#caller).spanId, this.#describe, { ...request, name: this.#name });
    return drawing.spans;
  }
}

function unpack({ caller, numbers, shared: [describe, name, line] }: PackedRequest): TracedWork {
  const [startMs, endMs, parent0, parent1, ...measured] = numbers;
  const [waitMs, status, loopMs, resent] = measured.map(orAbsent);
  const context = fromBinary(caller);
  const draw = () => {
    const drawing = new Drawing(context);
    const request = {
      spanId: context.spanId,
      name,
      startMs,
      endMs,
      error: undefined,
      exchange: { waitMs, status, loopMs, resent, line },
    };
    drawRequest(drawing, fromBinary([0, 0, 0, 0, parent0, parent1, 0]).spanId, describe, request);
    return drawing.spans;
  };
  return { traceId: context.traceId, sampled: context.sampled, draw };
}
