// Traces one request that is a part of an operation.

import type { DistributedContext } from '../../../telemetry/context.ts';
import { currentContext } from '../../../telemetry/current-context.ts';
import { Drawing, type TracedWork, type Tracer } from '../../../telemetry/tracer.ts';
import type { Span } from '../../../telemetry/span.ts';
import { belowUserSpan } from '../../../telemetry/user-spans.ts';
import type { Exchange } from '../operation.ts';
import { drawRequest, type RequestSpan } from '../request-span.ts';

export class RequestTrace implements TracedWork {
  /** The trace context to send with the request. */
  readonly context: DistributedContext;
  readonly #tracer: Tracer | undefined;
  readonly #describe: RequestSpan;
  readonly #name: string | undefined;
  readonly #startMs: number;
  #endMs = 0;
  #error: string | undefined;
  #exchange: Exchange | undefined;

  private constructor(caller: DistributedContext, tracer: Tracer | undefined, describe: RequestSpan, name: string | undefined) {
    this.context = tracer === undefined ? caller : caller.child();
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
    const caller = belowUserSpan(currentContext);
    return caller && new RequestTrace(caller, tracer, describe, name);
  }

  get traceId(): string {
    return this.context.traceId;
  }

  get sampled(): boolean {
    return this.context.sampled;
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

  draw(): readonly Span[] {
    const { spanId, parentSpanId } = this.context;
    const drawing = new Drawing(this.context);
    const request = { spanId, startMs: this.#startMs, endMs: this.#endMs, error: this.#error, exchange: this.#exchange };
    drawRequest(drawing, parentSpanId as string, this.#describe, { ...request, name: this.#name });
    return drawing.spans;
  }
}
