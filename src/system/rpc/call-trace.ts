// Records a call of the smart client with all its attempts. Makes spans only if somebody wants
// them.

import { status as grpcStatus } from '@grpc/grpc-js';
import { DistributedContext } from '../../telemetry/context.ts';
import type { Rows } from '../../telemetry/rows.ts';
import type { Span } from '../../telemetry/span.ts';
import { Drawing, type TracedWork, type Tracer, type Unpack } from '../../telemetry/tracer.ts';
import { summaryOf } from '../store/sql-summary.ts';
import { type ErrorCode, ERRORS } from './errors.ts';

/** Attributes of every request, on either side. Requests in a session count as ExecuteQuery too. */
export const EXECUTE = { 'rpc.system.name': 'grpc', 'rpc.method': 'windtunnel.v1.QueryService/ExecuteQuery' } as const;

export function rpcStatusOf(error: ErrorCode | undefined): string {
  return grpcStatus[error === undefined ? grpcStatus.OK : ERRORS[error].status] ?? 'UNKNOWN';
}

export function packCaller(row: Rows, { traceId, spanId, random }: DistributedContext): Rows {
  return row
    .writeId(traceId)
    .writeId(spanId)
    .write(random ? 1 : 0);
}

export function unpackCaller(row: Rows): DistributedContext {
  return new DistributedContext({ traceId: row.readId(32), spanId: row.readId(16), sampled: false, random: row.read() === 1 });
}

/** Times come from `Tracer.now`. */
export class CallTrace implements TracedWork {
  readonly tracer: Tracer;
  readonly #caller: DistributedContext;
  readonly #sql: string;
  readonly #isParameterized: boolean;
  #startMs: number;
  #attempts: readonly AttemptTrace[] = [];
  #endMs = 0;
  #error: ErrorCode | undefined;

  /** @param caller context of the trace that the call belongs to */
  constructor(tracer: Tracer, caller: DistributedContext, sql: string, isParameterized: boolean) {
    this.tracer = tracer;
    this.#caller = caller;
    this.#sql = sql;
    this.#isParameterized = isParameterized;
    this.#startMs = tracer.now();
  }

  get traceId(): string {
    return this.#caller.traceId;
  }

  get sampled(): boolean {
    return this.#caller.sampled;
  }

  beginAttempt(): AttemptTrace {
    const attempt = new AttemptTrace(this.tracer, this.#caller.child());
    // `push` would reserve 17 slots.
    this.#attempts = this.#attempts.length === 0 ? [attempt] : [...this.#attempts, attempt];
    return attempt;
  }

  end(error: ErrorCode | undefined): void {
    this.#endMs = this.tracer.now();
    this.#error = error;
    this.tracer.ended(this);
  }

  /** Packs the usual call, whose first attempt succeeded without waiting. */
  pack(row: Rows): Unpack | undefined {
    const attempt = this.#attempts[0];
    if (this.#error !== undefined || this.#attempts.length !== 1 || attempt?.isUsual !== true) return undefined;
    packCaller(row, this.#caller).writeShared(this.tracer).writeShared(this.#sql);
    row
      .write(this.#isParameterized ? 1 : 0)
      .write(this.#startMs)
      .write(this.#endMs);
    attempt.pack(row);
    return CallTrace.#unpack;
  }

  static readonly #unpack: Unpack = (row) => {
    const call = new CallTrace(row.readShared() as Tracer, unpackCaller(row), row.readShared() as string, row.read() === 1);
    call.#startMs = row.read();
    call.#endMs = row.read();
    call.#attempts = [AttemptTrace.unpack(row, call)];
    return call;
  };

  draw(): readonly Span[] {
    const drawing = new Drawing(this.#caller);
    const summary = summaryOf(this.#sql);
    const execute = drawing.add('client.execute', this.#caller.spanId, {
      name: summary,
      startMs: this.#startMs,
      endMs: this.#endMs,
      attributes: {
        'db.system.name': 'sqlite',
        'db.query.summary': summary,
        // Values written into the text may be private.
        'db.query.text': this.#isParameterized ? this.#sql : undefined,
        'windtunnel.attempts': this.#attempts.length,
      },
      error: this.#error,
    });
    for (const [at, attempt] of this.#attempts.entries()) attempt.draw(drawing, execute, at + 1);
    return drawing.spans;
  }
}

export class AttemptTrace {
  /** Sent with the request. */
  readonly context: DistributedContext;
  /** host:port of the node. */
  endpoint = '';
  /** State of the node's circuit breaker before the attempt. */
  breakerState = 'closed';
  /** Number of requests in the frame that carried this one. */
  frameRequests: number | undefined;
  readonly #tracer: Tracer;
  #startMs: number;
  #endMs = 0;
  #error: ErrorCode | undefined;
  #loopMs: number | undefined;
  #wait:
    | { readonly startMs: number; readonly endMs: number; readonly others: number; readonly error: string | undefined }
    | undefined;

  constructor(tracer: Tracer, context: DistributedContext) {
    this.#tracer = tracer;
    this.context = context;
    this.#startMs = tracer.now();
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
    this.#loopMs = this.#tracer.loop.look();
  }

  end(error: ErrorCode | undefined): void {
    this.#endMs = this.#tracer.now();
    this.#error = error;
  }

  get isUsual(): boolean {
    return this.#error === undefined && this.#wait === undefined && this.breakerState === 'closed';
  }

  pack(row: Rows): void {
    row.writeId(this.context.spanId).writeShared(this.endpoint);
    row.write(this.#startMs).write(this.#endMs).write(this.frameRequests).write(this.#loopMs);
  }

  static unpack(row: Rows, { tracer, traceId }: CallTrace): AttemptTrace {
    const attempt = new AttemptTrace(tracer, new DistributedContext({ traceId, spanId: row.readId(16), sampled: false }));
    attempt.endpoint = row.readShared() as string;
    attempt.#startMs = row.read();
    attempt.#endMs = row.read();
    attempt.frameRequests = row.readOptional();
    attempt.#loopMs = row.readOptional();
    return attempt;
  }

  draw(drawing: Drawing, parentSpanId: string, number: number): void {
    const at = this.endpoint.lastIndexOf(':');
    drawing.add('retry.attempt', parentSpanId, {
      name: EXECUTE['rpc.method'],
      spanId: this.context.spanId,
      startMs: this.#startMs,
      endMs: this.#endMs,
      attributes: {
        'rpc.system.name': EXECUTE['rpc.system.name'],
        'rpc.method': EXECUTE['rpc.method'],
        'rpc.status_code': rpcStatusOf(this.#error),
        'server.address': this.endpoint.slice(0, at),
        'server.port': Number(this.endpoint.slice(at + 1)),
        'windtunnel.attempt': number,
        'windtunnel.breaker.state': this.breakerState,
        'windtunnel.frame.requests': this.frameRequests,
        'windtunnel.event_loop.busy_ms': this.#loopMs,
      },
      error: this.#error,
    });
    if (this.#wait === undefined) return;
    const { startMs, endMs, others, error } = this.#wait;
    drawing.add('pool.acquire', this.context.spanId, {
      startMs,
      endMs,
      attributes: { 'windtunnel.pool.name': 'sessions', 'windtunnel.pool.waiting': others },
      error,
    });
  }
}
