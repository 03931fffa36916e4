// One node as the client sees it: a pool of sessions behind a circuit breaker.

import type { Clock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { BreakerOpenError, isTimeout } from '../breaker/errors.ts';
import { CircuitBreaker } from '../breaker/circuit-breaker.ts';
import type { Lease } from '../pool/lease.ts';
import { Pool } from '../pool/pool.ts';
import { PoolCreateError } from '../pool/pool-errors.ts';
import type { ClientAccess } from '../../runtime/grpc-access.ts';
import type { AttemptTrace } from './call-trace.ts';
import type { EndpointMeter } from './client-metrics.ts';
import type { WireQueryRequest } from './contract.ts';
import { RpcError } from './errors.ts';
import { type ConnectChannel, openSession, type Session } from './session.ts';
import type { QueryAnswer } from './wire.ts';

/** The longest election timeout. For this long, followers may still believe in a dead leader. */
const HEARSAY_MS = 300;

export interface EndpointOptions {
  readonly clock: Clock;
  /** Maximum connections to this node, >= 1. */
  readonly sessions: number;
  readonly connectTimeoutMs: number;
  readonly access?: ClientAccess | undefined;
  readonly meter?: EndpointMeter | undefined;
  readonly connect?: ConnectChannel | undefined;
}

export class Endpoint {
  readonly address: string;
  readonly breaker: CircuitBreaker;
  readonly pool: Pool<Session>;
  readonly #clock: Clock;
  readonly #unwatch: (() => void) | undefined;
  #lastFaultMs = Number.NEGATIVE_INFINITY;

  constructor(address: string, { clock, sessions, connectTimeoutMs, access, meter, connect }: EndpointOptions) {
    this.address = address;
    this.#clock = clock;
    this.breaker = new CircuitBreaker({
      failureThreshold: 5,
      resetTimeoutMs: 250,
      maxResetTimeoutMs: 2_000,
      isFailure: (error) => (error instanceof RpcError ? error.endpointFault : isTimeout(error)),
      ...(meter && { listener: meter.breakerListener }),
      clock,
    });
    this.pool = new Pool<Session>(
      {
        create: (signal) => openSession(address, { ...access, clock, timeoutMs: connectTimeoutMs, signal }, connect),
        recycle: (session) => {
          if (!session.alive) throw new RpcError('connect-failed', `the session to ${address} has ended`);
        },
        destroy: (session) => session.close(),
      },
      {
        name: `sessions to ${address}`,
        max: sessions,
        createTimeoutMs: connectTimeoutMs,
        idleTimeoutMs: Number.POSITIVE_INFINITY,
        ...(meter && { onEvent: meter.pool.onEvent }),
        clock,
      },
    );
    this.#unwatch = meter?.pool.watch(this.pool);
  }

  /** Whether a call may pass now. True for an open breaker that waits for its probe. */
  get available(): boolean {
    const { state } = this.breaker;
    switch (state.kind) {
      case 'closed':
        return true;
      case 'open':
        return this.#clock.now() >= state.untilMs;
      case 'half-open':
        return state.probesInFlight === 0;
    }
  }

  /**
   * Whether to try this node at once if another one names it as leader. Not if it failed a moment
   * ago: nodes name a dead leader for about an election timeout.
   */
  get credible(): boolean {
    return this.available && this.#clock.now() - this.#lastFaultMs > HEARSAY_MS;
  }

  /** Sends one request. Rejects with RpcError. After `close`, the signal must be aborted. */
  async submit(request: WireQueryRequest, timeoutMs: number, signal: AbortSignal, trace?: AttemptTrace): Promise<QueryAnswer> {
    if (trace !== undefined) {
      trace.endpoint = this.address;
      trace.breakerState = this.breaker.state.kind;
    }
    try {
      return await this.breaker.execute(() => this.#submit(request, timeoutMs, signal, trace), { signal });
    } catch (error) {
      if (error instanceof RpcError && error.endpointFault) this.#lastFaultMs = this.#clock.now();
      if (error instanceof BreakerOpenError)
        throw new RpcError('breaker-open', `${this.address}: ${error.message}`, { cause: error });
      throw error;
    }
  }

  async close(): Promise<void> {
    // A lease ends when the request is handed to the session, so there is nothing to wait for.
    await this.pool.close({ timeoutMs: 1_000 });
    this.#unwatch?.();
  }

  /**
   * Leases a session only to check that it is alive, because it carries many requests at once. The
   * pool limits connections and replaces broken ones.
   */
  #submit(request: WireQueryRequest, timeoutMs: number, signal: AbortSignal, trace?: AttemptTrace): Promise<QueryAnswer> {
    const send = (lease: Lease<Session>) => {
      const session = lease.value;
      lease.release();
      return session.submit(request, timeoutMs, signal, trace);
    };
    const idle = this.pool.tryAcquire();
    return idle === undefined ? this.#acquire(timeoutMs, signal, trace).then(send) : send(idle);
  }

  async #acquire(timeoutMs: number, signal: AbortSignal, trace: AttemptTrace | undefined): Promise<Lease<Session>> {
    const { waiting } = this.pool.statistics;
    const startMs = trace?.now() ?? 0;
    let problem: string | undefined;
    try {
      return await this.pool.acquire({ timeoutMs, signal });
    } catch (error) {
      problem = error instanceof Error ? error.name : 'unknown';
      if (error instanceof PoolCreateError && error.cause instanceof RpcError) throw error.cause;
      const code = signal.aborted ? 'cancelled' : 'pool-exhausted';
      throw new RpcError(code, errorMessage(error), { cause: error, maybeApplied: false });
    } finally {
      trace?.waited(startMs, waiting, problem);
    }
  }
}
