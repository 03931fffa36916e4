// The smart client. It follows the leader, retries what may be retried, and has every write applied
// once. Only a connected client has `execute` (a typestate), so calls at the wrong time do not
// compile.

import { type Clock, systemClock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { fromBinary, toBinary } from '../../telemetry/binary-traceparent.ts';
import { DistributedContext } from '../../telemetry/context.ts';
import { type AnyContext, currentAnyContext } from '../../telemetry/current-context.ts';
import { injectIntoHeaders } from '../../telemetry/propagation.ts';
import type { Tracer } from '../../telemetry/tracer.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import { RetryBudget } from '../retry/retry-budget.ts';
import { RetryError } from '../retry/retry-error.ts';
import { type Attempt, RetryPolicy } from '../retry/retry-policy.ts';
import type { SqlValue } from '../store/bytes.ts';
import { classify } from '../store/sql-text.ts';
import { plural } from '../../runtime/numbers.ts';
import type { ClientAccess } from '../../runtime/grpc-access.ts';
import { OUT_OF_TIME, Overruns } from './attempt-times.ts';
import { type AttemptTrace, CallTrace } from './call-trace.ts';
import { ClientMetrics, type ClientMetricsOptions } from './client-metrics.ts';
import type { WireQueryRequest } from './contract.ts';
import { Endpoint } from './endpoint.ts';
import { definite, type ErrorCode, RpcError, toRpcError } from './errors.ts';
import { type ClientTransport, TRANSPORT } from './client-transport.ts';
import { checkRequestSize } from './request-size.ts';
import { WriteSessions, type WriteTicket } from './write-sessions.ts';
import { LONGEST_TIMEOUT_MS, type QueryAnswer, writeQuery } from './wire.ts';

export type { ClientAccess, TlsOptions } from '../../runtime/grpc-access.ts';
export { type ErrorCode, RpcError } from './errors.ts';
export type { QueryAnswer } from './wire.ts';

export interface ClientOptions extends ClientAccess {
  /** host:port of one or more nodes. */
  readonly endpoints: readonly string[];
  /**
   * Where reads go. 'any' sends them to all nodes in turn; a follower must then ask the leader before it responds. Default
   * 'leader'.
   */
  readonly reads?: 'leader' | 'any';
  /** Deadline of one operation with all its attempts, milliseconds > 0. Default 5,000. */
  readonly timeoutMs?: number;
  /**
   * Time for one attempt before another node is tried, milliseconds > 0. If no other node can do better, the next attempt at the
   * same node gets all the remaining time. Default 1,000.
   */
  readonly attemptTimeoutMs?: number;
  /** Time for connecting to one node, milliseconds > 0. Default 1,000. */
  readonly connectTimeoutMs?: number;
  /** Connections to each node, >= 1. Default 1: a session carries any number of requests. */
  readonly sessionsPerEndpoint?: number;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly onRetry?: (error: RpcError) => void;
  /**
   * Traces calls made in a context (see `withContext`). Without a tracer, the client creates no spans, and only passes the
   * context on to the nodes.
   */
  readonly tracer?: Tracer | undefined;
  /** Counts retries, breakers and pools (CLIENT_METRICS, SHARED_METRICS). Default: off. */
  readonly metrics?: ClientMetricsOptions | undefined;
}

export interface ExecuteOptions {
  /** Overrides the client's `timeoutMs`. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** Sends nothing before `connect`. */
export interface UninitializedClient {
  readonly state: 'uninitialized';
  /**
   * Resolves when one node has been reached. Others are connected when needed.
   * @throws RpcError `connect-failed` if no node can be reached
   */
  connect(): Promise<ConnectedClient>;
}

export interface ConnectedClient {
  readonly state: 'connected';
  /**
   * Runs SQL. Reads are linearizable. A write is applied once, however often it is sent.
   * @throws RpcError with `maybeApplied` if a failed write may have been applied
   */
  execute(sql: string, params?: readonly SqlValue[], options?: ExecuteOptions): Promise<QueryAnswer>;
  /** Fails operations in progress and closes all connections. Later calls on this object fail. */
  disconnect(reason?: string): Promise<DisconnectedClient>;
}

export interface DisconnectedClient {
  readonly state: 'disconnected';
  readonly reason: string;
  /** Starts a new session with the same options. */
  connect(): Promise<ConnectedClient>;
}

/**
 * @throws RangeError that names an option out of its range
 * @example
 * ```ts
 * import { createClient } from '@windtunnel/harness/client';
 * const client = await createClient({ endpoints: ['127.0.0.1:7401'] }).connect();
 * const { results } = await client.execute('select v from t where k = ?', ['answer']);
 * ```
 */
export function createClient(options: ClientOptions): UninitializedClient {
  if (options.endpoints.length === 0) throw new RangeError('endpoints: at least one host:port is needed');
  for (const endpoint of options.endpoints) {
    if (!/^.+:\d+$/.test(endpoint)) throw new RangeError(`endpoints: '${endpoint}' is not host:port`);
  }
  for (const name of ['timeoutMs', 'attemptTimeoutMs', 'connectTimeoutMs', 'sessionsPerEndpoint'] as const) {
    const value = options[name];
    if (value !== undefined && !(value > 0)) throw new RangeError(`${name}: must be above 0, not ${value}`);
  }
  return { state: 'uninitialized', connect: () => connect(options) };
}

async function connect(options: ClientOptions): Promise<ConnectedClient> {
  const client = new SessionClient(options);
  try {
    await client.reachAny();
  } catch (error) {
    await client.disconnect('no node could be reached');
    throw error;
  }
  return client;
}

/** Error codes that come from the state machine. After such an error, it is known whether the write was applied. */
const ANSWERS: ReadonlySet<string> = new Set([
  'sql-error',
  'constraint',
  'forbidden-sql',
  'not-deterministic',
  'result-too-large',
]);

/** One call of `execute`, as its attempts need it. */
interface Operation {
  readonly sql: string;
  readonly params: readonly SqlValue[];
  /** Absent for a read. */
  readonly ticket: WriteTicket | undefined;
  readonly signal: AbortSignal;
  readonly caller: AnyContext | undefined;
  readonly trace: CallTrace | undefined;
  /** Absent until an attempt has run out of time. */
  overruns: Overruns | undefined;
}

class SessionClient implements ConnectedClient {
  readonly state = 'connected';
  readonly #options: Required<Omit<ClientOptions, 'onRetry' | 'tracer' | 'metrics' | keyof ClientAccess>>;
  readonly #original: ClientOptions;
  readonly #access: ClientAccess;
  readonly #retry: RetryPolicy;
  readonly #endpoints = new Map<string, Endpoint>();
  readonly #closing = new AbortController();
  /** Combined signals, keyed by the caller's signal, which often serves many calls. */
  readonly #signals = new WeakMap<AbortSignal, AbortSignal>();
  readonly #transport: ClientTransport | undefined;
  readonly #writes: WriteSessions;
  readonly #metrics: ClientMetrics | undefined;
  #leader: string | undefined;
  #turn = 0;

  constructor(options: ClientOptions & { readonly [TRANSPORT]?: ClientTransport }) {
    this.#transport = options[TRANSPORT];
    this.#writes = new WriteSessions(this.#transport?.newClientId);
    this.#original = options;
    this.#access = { tls: options.tls, token: options.token };
    this.#options = {
      reads: 'leader',
      timeoutMs: 5_000,
      attemptTimeoutMs: 1_000,
      connectTimeoutMs: 1_000,
      sessionsPerEndpoint: 1,
      clock: systemClock,
      random: new Random(freshSeed()),
      ...options,
    };
    const { clock, random } = this.#options;
    // Limit retries. An election makes every running operation retry a few times; more retries mean that the cluster is in
    // trouble, and more load would not help. Further retries wait for the budget, so that only the deadline ends an operation.
    const budget = new RetryBudget({ ratio: 0.5, capacity: 1_000, refillPerSecond: 200, clock });
    this.#metrics = options.metrics && new ClientMetrics(options.metrics, budget);
    this.#retry = new RetryPolicy({
      attempts: Number.POSITIVE_INFINITY,
      baseMs: 10,
      capMs: 200,
      random,
      clock,
      budget,
      waitsForBudget: true,
      // No need to wait if the node named the leader.
      retryAfterMs: (error) =>
        error instanceof RpcError && error.leader && this.#endpoint(error.leader.endpoint).credible ? 0 : undefined,
      onRetry: ({ error }) => options.onRetry?.(toRpcError(error)),
    });
    for (const address of options.endpoints) this.#endpoint(address);
  }

  async reachAny(): Promise<void> {
    const errors: string[] = [];
    const { connectTimeoutMs } = this.#options;
    for (const endpoint of this.#endpoints.values()) {
      try {
        using _lease = await endpoint.pool.acquire({ timeoutMs: connectTimeoutMs, signal: this.#closing.signal });
        return;
      } catch (error) {
        const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
        errors.push(errorMessage(cause));
      }
    }
    throw new RpcError('connect-failed', `no node could be reached: ${errors.join('; ')}`);
  }

  async execute(sql: string, params: readonly SqlValue[] = [], options: ExecuteOptions = {}): Promise<QueryAnswer> {
    if (this.#closing.signal.aborted) throw new RpcError('disconnected', 'this client is disconnected');
    const kind = kindOf(sql);
    checkRequestSize(kind, sql, params);
    const timeoutMs = options.timeoutMs ?? this.#options.timeoutMs;
    const ticket = kind === 'write' ? this.#writes.begin() : undefined;
    const caller = currentAnyContext();
    const { tracer } = this.#original;
    const trace = tracer && caller && new CallTrace(tracer, binaryOf(caller), sql, params.length > 0);
    const signal = this.#orClosing(options.signal);
    const operation: Operation = { sql, params, ticket, signal, caller, trace, overruns: undefined };
    let code: ErrorCode | undefined;
    try {
      return await this.#retry.execute((attempt) => this.#attempt(operation, attempt), {
        // Every operation is safe to repeat: the cluster recognises a repeated write by its sequence number, and a read changes
        // nothing.
        idempotent: true,
        deadlineMs: timeoutMs,
        signal,
      });
    } catch (error) {
      const failure = this.#failure(error, kind, timeoutMs, operation.overruns);
      code = failure.code;
      throw failure;
    } finally {
      ticket?.end();
      trace?.end(code);
    }
  }

  async disconnect(reason = 'disconnect was called'): Promise<DisconnectedClient> {
    this.#closing.abort(new RpcError('disconnected', reason));
    await Promise.all([...this.#endpoints.values()].map((endpoint) => endpoint.close()));
    this.#metrics?.close();
    return { state: 'disconnected', reason, connect: () => connect(this.#original) };
  }

  async #attempt(operation: Operation, attempt: Attempt): Promise<QueryAnswer> {
    const { sql, params, ticket, signal, caller, trace, overruns } = operation;
    const kind = ticket ? 'write' : 'read';
    if (attempt.number > 1) this.#metrics?.retried(kind);
    const call = trace?.beginAttempt();
    const endpoint = this.#choose(kind);
    const { remainingMs } = attempt;
    const getsRest = overruns?.deservesRest(endpoint, this.#leader, this.#endpoints.values()) === true;
    const allowedMs = Math.min(getsRest ? Infinity : this.#options.attemptTimeoutMs, LONGEST_TIMEOUT_MS);
    const timeoutMs = Math.max(1, Math.min(allowedMs, remainingMs));
    // Use the attempt's own signal only near the deadline, because that signal is costly. Earlier it is not needed: connecting
    // and waiting for the response take at most `timeoutMs` each, so they end before the deadline.
    const ends = remainingMs > 2 * timeoutMs ? signal : attempt.signal;
    const session = ticket ?? { clientId: '', sequence: 0, oldestPending: 0 };
    const { clientId, sequence, oldestPending } = session;
    const request = writeQuery({ sql, params, timeoutMs, clientId, sequence, oldestPending });
    if (caller !== undefined) inject(caller, call, request);
    let code: ErrorCode | undefined;
    try {
      const answer = await endpoint.submit(request, timeoutMs, ends, call);
      if (ticket) {
        this.#leader = endpoint.address;
        ticket.acknowledge();
      }
      return answer;
    } catch (error) {
      let failure = toRpcError(error);
      if (OUT_OF_TIME.has(failure.code) && timeoutMs < remainingMs) {
        (operation.overruns ??= new Overruns()).add(endpoint, failure.message);
        // The node took the attempt's time for the deadline, but the operation has more.
        failure = new RpcError('attempt-timeout', failure.message, { maybeApplied: failure.maybeApplied, cause: failure });
      }
      if (ANSWERS.has(failure.code)) ticket?.acknowledge();
      if (failure.code === 'session-expired') ticket?.expire();
      if (failure.leader && this.#endpoint(failure.leader.endpoint).credible) this.#leader = failure.leader.endpoint;
      else if (this.#leader === endpoint.address && failure.retryable) this.#leader = undefined;
      code = failure.code;
      throw failure;
    } finally {
      call?.end(code);
    }
  }

  /** Returns a signal that also aborts when this client disconnects. */
  #orClosing(signal: AbortSignal | undefined): AbortSignal {
    if (signal === undefined) return this.#closing.signal;
    let either = this.#signals.get(signal);
    if (either === undefined) this.#signals.set(signal, (either = AbortSignal.any([signal, this.#closing.signal])));
    return either;
  }

  #choose(kind: 'read' | 'write'): Endpoint {
    if (this.#leader !== undefined && (kind === 'write' || this.#options.reads === 'leader')) {
      const leader = this.#endpoint(this.#leader);
      if (leader.available) return leader;
    }
    const all = [...this.#endpoints.values()];
    const available = all.filter((endpoint) => endpoint.available);
    const candidates = available.length > 0 ? available : all;
    return candidates[this.#turn++ % candidates.length] as Endpoint;
  }

  #endpoint(address: string): Endpoint {
    const known = this.#endpoints.get(address);
    if (known) return known;
    const { clock, sessionsPerEndpoint, connectTimeoutMs } = this.#options;
    const meter = this.#metrics?.endpoint(address);
    const endpoint = new Endpoint(address, {
      access: this.#access,
      clock,
      sessions: sessionsPerEndpoint,
      connectTimeoutMs,
      meter,
      connect: this.#transport?.connect,
    });
    this.#endpoints.set(address, endpoint);
    return endpoint;
  }

  /** Combines what the attempts revealed into the caller's error. */
  #failure(error: unknown, kind: 'read' | 'write', timeoutMs: number, overruns: Overruns | undefined): RpcError {
    if (!(error instanceof RetryError)) return kind === 'read' ? definite(toRpcError(error)) : toRpcError(error);
    const cause = error.cause instanceof RpcError ? error.cause : undefined;
    // A read changes nothing. A write is applied at most once, so a response from the state machine tells the outcome of all
    // attempts.
    const maybeApplied = kind === 'write' && error.maybeApplied && !ANSWERS.has(cause?.code ?? '');
    const details = { cause: error, maybeApplied, leader: cause?.leader };
    if (this.#closing.signal.aborted) return new RpcError('disconnected', 'the client was disconnected', details);
    if (error.reason === 'aborted') return new RpcError('cancelled', 'the caller cancelled', details);
    if (error.reason === 'deadline') {
      const last = cause ? `; the last attempt: ${cause.message}` : '';
      // The last attempt may only have looked for the leader, after the statement itself took too long.
      const earlier =
        overruns === undefined || overruns.message === cause?.message ? '' : `; an earlier one: ${overruns.message}`;
      const attempts = plural(error.attempts, 'attempt');
      return new RpcError('deadline-exceeded', `no response within ${timeoutMs} ms (${attempts})${last}${earlier}`, details);
    }
    if (error.reason === 'budget') this.#metrics?.budgetExhausted(kind);
    const budget = error.reason === 'budget' ? ' (not tried again: the retry budget is used up)' : '';
    return new RpcError(cause?.code ?? 'internal', `${cause?.message ?? error.message}${budget}`, details);
  }
}

const binaryOf = (context: AnyContext) => (context instanceof DistributedContext ? toBinary(context) : context);

/**
 * Adds trace context to a request: the attempt's span, or else the caller's. Uses text headers only if there is a tracestate or
 * baggage. Otherwise the binary `traceparent` field suffices.
 */
function inject(caller: AnyContext, attempt: AttemptTrace | undefined, request: WireQueryRequest): void {
  const parent = attempt?.context ?? binaryOf(caller);
  if (caller instanceof DistributedContext && (caller.traceState !== '' || caller.baggage.size > 0)) {
    const { traceState, baggage } = caller;
    injectIntoHeaders(new DistributedContext({ ...fromBinary(parent), traceState, baggage }), (request.context = {}));
  } else request.traceparent = parent;
}

/** SQL that cannot be classified goes to the leader, which reports what is wrong. */
function kindOf(sql: string): 'read' | 'write' {
  try {
    return classify(sql);
  } catch {
    return 'write';
  }
}
