// Records a call of the smart client with all its attempts. Makes spans only if somebody wants
// them.

import { status as grpcStatus } from '@grpc/grpc-js';
import { type BinaryTraceparent, childOf, fromBinary, isSampled, traceIdOf } from '../../telemetry/binary-traceparent.ts';
import { orAbsent, type Row } from '../../telemetry/rows.ts';
import type { Span } from '../../telemetry/span.ts';
import { Drawing, type PackedWork, type TracedWork, type Tracer } from '../../telemetry/tracer.ts';
import { summaryOf } from '../store/sql-summary.ts';
import { type ErrorCode, ERRORS } from './errors.ts';

/** Attributes of every request, on either side. Requests in a session count as ExecuteQuery too. */
export const EXECUTE = { 'rpc.system.name': 'grpc', 'rpc.method': 'windtunnel.v1.QueryService/ExecuteQuery' } as const;

export function rpcStatusOf(error: ErrorCode | undefined): string {
  return grpcStatus[error === undefined ? grpcStatus.OK : ERRORS[error].status] ?? 'UNKNOWN';
}

type UsualCall = Row<
  [
    startMs: number,
    endMs: number,
    isParameterized: number,
    attemptSpan0: number,
    attemptSpan1: number,
    attemptEndMs: number,
    frameRequests: number,
    loopMs: number,
  ],
  [tracer: Tracer, sql: string, endpoint: string]
>;

/** Times come from `Tracer.now`. */
export class CallTrace implements TracedWork {
  readonly #tracer: Tracer;
  readonly #caller: BinaryTraceparent;
  readonly #sql: string;
  readonly #isParameterized: boolean;
  readonly #startMs: number;
  #attempts: AttemptTrace[] | undefined;
  #endMs = 0;
  #error: ErrorCode | undefined;

  constructor(tracer: Tracer, caller: BinaryTraceparent, sql: string, isParameterized: boolean, startMs = tracer.now()) {
    this.#tracer = tracer;
    this.#caller = caller;
    this.#sql = sql;
    this.#isParameterized = isParameterized;
    this.#startMs = startMs;
  }

  get traceId(): string {
    return traceIdOf(this.#caller);
  }

  get sampled(): boolean {
    return isSampled(this.#caller);
  }

  /** The first attempt begins with the call. */
  beginAttempt(): AttemptTrace {
    const earlier = this.#attempts;
    const attempt = new AttemptTrace(this.#tracer, childOf(this.#caller), earlier ? this.#tracer.now() : this.#startMs);
    if (earlier) earlier.push(attempt);
    else this.#attempts = [attempt];
    return attempt;
  }

  end(error: ErrorCode | undefined): void {
    this.#endMs = this.#tracer.now();
    this.#error = error;
    this.#tracer.ended(this, this.#endMs);
  }

  /** Packs the usual call, whose first attempt succeeded without waiting. */
  pack(): PackedWork<UsualCall> | undefined {
    const attempt = this.#attempts?.[0];
    if (this.#error !== undefined || attempt?.isUsual !== true) return undefined;
    const { context, endMs = NaN, frameRequests = NaN, loopMs = NaN } = attempt;
    return {
      caller: this.#caller,
      numbers: [this.#startMs, this.#endMs, this.#isParameterized ? 1 : 0, context[4], context[5], endMs, frameRequests, loopMs],
      shared: [this.#tracer, this.#sql, attempt.endpoint],
      unpack: CallTrace.#unpack,
    };
  }

  static #unpack(this: void, { caller, numbers, shared: [tracer, sql, endpoint] }: UsualCall): CallTrace {
    const [startMs, endMs, isParameterized, span0, span1, attemptEndMs, frameRequests, loopMs] = numbers;
    const [trace0, trace1, trace2, trace3, , , flags] = caller;
    const attempt = new AttemptTrace(tracer, [trace0, trace1, trace2, trace3, span0, span1, flags], startMs);
    attempt.endpoint = endpoint;
    attempt.endMs = attemptEndMs;
    attempt.frameRequests = orAbsent(frameRequests);
    attempt.loopMs = orAbsent(loopMs);
    const call = new CallTrace(tracer, caller, sql, isParameterized === 1, startMs);
    call.#endMs = endMs;
    call.#attempts = [attempt];
    return call;
  }

  draw(): readonly Span[] {
    const caller = fromBinary(this.#caller);
    const attempts = this.#attempts ?? [];
    const drawing = new Drawing(caller);
    const summary = summaryOf(this.#sql);
    const execute = drawing.add('client.execute', caller.spanId, {
      name: summary,
      startMs: this.#startMs,
      endMs: this.#endMs,
      attributes: {
        'db.system.name': 'sqlite',
        'db.query.summary': summary,
        // Values written into the text may be private.
        'db.query.text': this.#isParameterized ? this.#sql : undefined,
        'windtunnel.attempts': attempts.length,
      },
      error: this.#error,
    });
    for (const [at, attempt] of attempts.entries()) attempt.draw(drawing, execute, at + 1);
    return drawing.spans;
  }
}

export class AttemptTrace {
  /** Sent with the request. */
  readonly context: BinaryTraceparent;
  /** host:port of the node. */
  endpoint = '';
  /** State of the node's circuit breaker before the attempt. */
  breakerState = 'closed';
  /** Number of requests in the frame that carried this one. */
  frameRequests: number | undefined;
  /** When the answer arrived, or else when the attempt failed. */
  endMs: number | undefined;
  /** How long the event loop had been busy when the answer arrived. */
  loopMs: number | undefined;
  readonly #tracer: Tracer;
  readonly #startMs: number;
  #error: ErrorCode | undefined;
  #wait:
    | { readonly startMs: number; readonly endMs: number; readonly others: number; readonly error: string | undefined }
    | undefined;

  constructor(tracer: Tracer, context: BinaryTraceparent, startMs: number) {
    this.#tracer = tracer;
    this.context = context;
    this.#startMs = startMs;
  }

  now(): number {
    return this.#tracer.now();
  }

  /**
   * Records the wait for a session since `startMs`, and how many others waited.
   * @param error why it got no session
   */
  waited(startMs: number, others: number, error?: string): void {
    this.#wait = { startMs, endMs: this.#tracer.now(), others, error };
  }

  /** Call when the answer arrives. */
  answered(): void {
    this.endMs = this.#tracer.now();
    this.loopMs = this.#tracer.loop.look(this.endMs);
  }

  end(error: ErrorCode | undefined): void {
    this.endMs ??= this.#tracer.now();
    this.#error = error;
  }

  get isUsual(): boolean {
    return this.#error === undefined && this.#wait === undefined && this.breakerState === 'closed';
  }

  draw(drawing: Drawing, parentSpanId: string, number: number): void {
    const { spanId } = fromBinary(this.context);
    const at = this.endpoint.lastIndexOf(':');
    drawing.add('retry.attempt', parentSpanId, {
      name: EXECUTE['rpc.method'],
      spanId,
      startMs: this.#startMs,
      endMs: this.endMs ?? this.#startMs,
      attributes: {
        'rpc.system.name': EXECUTE['rpc.system.name'],
        'rpc.method': EXECUTE['rpc.method'],
        'rpc.status_code': rpcStatusOf(this.#error),
        'server.address': this.endpoint.slice(0, at),
        'server.port': Number(this.endpoint.slice(at + 1)),
        'windtunnel.attempt': number,
        'windtunnel.breaker.state': this.breakerState,
        'windtunnel.frame.requests': this.frameRequests,
        'windtunnel.event_loop.busy_ms': this.loopMs,
      },
      error: this.#error,
    });
    if (this.#wait === undefined) return;
    const { startMs, endMs, others, error } = this.#wait;
    drawing.add('pool.acquire', spanId, {
      startMs,
      endMs,
      attributes: { 'windtunnel.pool.name': 'sessions', 'windtunnel.pool.waiting': others },
      error,
    });
  }
}
