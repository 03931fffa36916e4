// Serves clients. A write goes through the mailbox of the Raft actor. A read asks the actor for
// permission, then reads this node's database.

import { Metadata } from '@grpc/grpc-js';
import { onAbort } from '../../runtime/abort.ts';
import { type Clock, sleep } from '../../runtime/clock.ts';
import { type BinaryTraceparent, isBinaryTraceparent, isSampled, toBinary } from '../../telemetry/binary-traceparent.ts';
import { extractFromHeaders, extractFromMetadata } from '../../telemetry/propagation.ts';
import { withContext } from '../../telemetry/current-context.ts';
import type { DistributedMetrics } from '../../telemetry/metrics.ts';
import type { ActorRef } from '../actor/system.ts';
import type { Configuration, NodeId } from '../raft/protocol.ts';
import type { WireHealth } from '../rpc/contract.ts';
import type { CallContext, ClusterBackend, Leadership, MemberChange, Members } from '../rpc/backend.ts';
import { definite, RpcError, toRpcError } from '../rpc/errors.ts';
import type { Query, QueryAnswer } from '../rpc/wire.ts';
import { CommandError, encodeCommand } from '../store/command.ts';
import type { StatementOutcome } from '../store/outcome.ts';
import { checkParameters } from '../store/reader.ts';
import { classify, SqlTextError } from '../store/sql-text.ts';
import type { NodeAddresses } from './addresses.ts';
import { type Canary, SLOW_REQUEST_MS, StaleCache } from './canary.ts';
import type { HttpBackend } from './http-server.ts';
import { type LocalRead, LocalReads, type LocalReadsOptions } from './local-reads.ts';
import { membersAfter } from './member-change.ts';
import type { ProgressWatch } from './progress-watch.ts';
import type { HostMessage, LogPlace, RaftHost } from './raft-host.ts';
import type { RaftTracing } from './raft-tracing.ts';
import { RequestTrace } from './request-trace.ts';
import { WriteAdmission, type WriteAdmissionOptions } from './write-admission.ts';

/** Limit on concurrent requests. Further ones are refused, so that memory stays bounded. */
export const MAX_REQUESTS = 10_000;

/** Size limit for writes awaiting admission. The Raft core limits those in the log. */
const MAX_HELD_BYTES = 16 << 20;

/** A node without progress for UNREADY_MS is not ready. After DEFECT_MS, it should be restarted. */
const UNREADY_MS = 2_000;
const DEFECT_MS = 30_000;

export interface NodeServiceOptions {
  readonly id: NodeId;
  readonly clusterId: string;
  readonly addresses: NodeAddresses;
  readonly clock: Clock;
  readonly canaries: ReadonlySet<Canary>;
  readonly host: RaftHost;
  readonly mailbox: ActorRef<HostMessage>;
  readonly readers: LocalReadsOptions['readers'];
  readonly store: WriteAdmissionOptions['store'] & LocalReadsOptions['store'];
  readonly metrics: Pick<DistributedMetrics, 'expose' | 'inc' | 'observe' | 'recordError' | 'recordRequest'>;
  readonly tracing?: RaftTracing | undefined;
  /** Why the process should be restarted. Undefined while it works. */
  readonly defect: () => string | undefined;
  readonly progress: ProgressWatch;
  /** Whether the node is so far behind that it fetches another node's database. */
  readonly awaitsSnapshot: () => boolean;
}

export class NodeService implements HttpBackend, ClusterBackend {
  readonly #options: NodeServiceOptions;
  readonly #staleCache: StaleCache<StatementOutcome> | undefined;
  readonly #admission: WriteAdmission;
  readonly #reads: LocalReads;
  #underWay = 0;
  #heldBytes = 0;
  #stopped = false;

  constructor(options: NodeServiceOptions) {
    this.#options = options;
    this.#admission = new WriteAdmission(options);
    const onRead = (seconds: number) => options.metrics.observe('distributed_store_read_seconds', {}, seconds);
    this.#reads = new LocalReads({ ...options, onRead });
    if (options.canaries.has('stale-reads')) this.#staleCache = new StaleCache(options.clock);
  }

  execute(query: Query, call: CallContext): Promise<QueryAnswer> {
    const caller = this.#callerOf(call);
    // Do not trace a request whose caller sent no trace context.
    if (caller === undefined) return this.#measured(query, call, undefined);
    const { tracing } = this.#options;
    const trace = tracing && new RequestTrace(tracing, caller, call.scheme);
    // Set the context only for sampled traces, because the context serves only to attach such traces to metrics as exemplars.
    return isSampled(caller) ? withContext(caller, () => this.#measured(query, call, trace)) : this.#measured(query, call, trace);
  }

  /** Returns the span that sent the request. Counts malformed contexts. */
  #callerOf({ traceparent, context: carrier, scheme }: CallContext): BinaryTraceparent | undefined {
    const transport = scheme === undefined ? 'grpc' : 'http';
    if (traceparent !== undefined && traceparent.length > 0) {
      if (isBinaryTraceparent(traceparent)) return traceparent;
      this.#options.metrics.inc('distributed_context_problems_total', { transport });
      return undefined;
    }
    if (!(carrier instanceof Metadata) && Object.keys(carrier).length === 0) return undefined;
    const { context, remote, problem } = carrier instanceof Metadata ? extractFromMetadata(carrier) : extractFromHeaders(carrier);
    if (problem !== undefined) this.#options.metrics.inc('distributed_context_problems_total', { transport });
    return remote ? toBinary(context) : undefined;
  }

  async #measured(query: Query, call: CallContext, trace: RequestTrace | undefined): Promise<QueryAnswer> {
    const { called } = call;
    const { canaries, clock, id, metrics } = this.#options;
    const startMs = clock.now();
    let method = 'unknown';
    const others = this.#underWay++;
    try {
      method = kindOf(query.sql);
      if (this.#stopped) throw new RpcError('shutting-down', `node ${id} is shutting down`);
      if (others >= MAX_REQUESTS)
        throw new RpcError('overloaded', `node ${id} has reached its limit of ${MAX_REQUESTS} requests in progress`);
      if (canaries.has('slow-requests')) await sleep(clock, SLOW_REQUEST_MS);
      const deadlineMs = startMs + query.timeoutMs;
      const outcome = await (method === 'write'
        ? this.#write(query, deadlineMs, call.signal, trace)
        : this.#read(query, deadlineMs, call, trace));
      if (!outcome.ok) throw new RpcError(outcome.code, outcome.message);
      const elapsedMs = clock.now() - startMs;
      metrics.recordRequest(method, 'ok', elapsedMs / 1_000);
      trace?.end('ok', undefined);
      return { results: outcome.results, executionTimeMs: elapsedMs, nodeId: id };
    } catch (thrown) {
      const error = method === 'read' ? definite(toRpcError(thrown)) : toRpcError(thrown);
      const { code, maybeApplied } = error;
      const outcome = maybeApplied ? 'info' : 'fail';
      metrics.recordRequest(method, outcome, (clock.now() - startMs) / 1_000);
      metrics.recordError(code);
      trace?.end(outcome, code);
      throw this.#inNetworkOf(called, error);
    } finally {
      this.#underWay--;
    }
  }

  /** Replaces the leader's address in an error by the address at which this caller can reach the leader. */
  #inNetworkOf(called: string | undefined, error: RpcError): RpcError {
    if (error.leader === undefined) return error;
    const { code, message, maybeApplied, leader, cause } = error;
    const endpoint = this.#options.addresses.of(leader.id, called);
    return endpoint === leader.endpoint
      ? error
      : new RpcError(code, message, { leader: { ...leader, endpoint }, maybeApplied, cause });
  }

  async transferLeadership(to: string | undefined, called: string | undefined): Promise<Leadership> {
    return this.#ofLeader(called, (resolve, reject) => ({ type: 'transfer', to, resolve, reject }));
  }

  async changeMembers(change: MemberChange, called: string | undefined): Promise<Members> {
    const { addresses } = this.#options;
    if (!addresses.members.includes(change.node))
      throw new RpcError('invalid-request', `there is no node ${change.node}; the nodes are ${addresses.members.join(', ')}`);
    const { voters, learners = [] } = await this.#ofLeader<Configuration>(called, (resolve, reject) => ({
      type: 'change',
      next: (now) => membersAfter(change, now),
      resolve,
      reject,
    }));
    return { voters, learners };
  }

  async #ofLeader<T>(
    called: string | undefined,
    request: (resolve: (value: T) => void, reject: (error: RpcError) => void) => HostMessage,
  ): Promise<T> {
    try {
      return await new Promise<T>((resolve, reject) => this.#options.mailbox.tell(request(resolve, reject)));
    } catch (error) {
      throw this.#inNetworkOf(called, toRpcError(error));
    }
  }

  health(called: string | undefined): WireHealth {
    const { id, clusterId, addresses } = this.#options;
    const { role, term, leader, commitIndex, appliedIndex } = this.#options.host.status;
    const problem = this.#problem;
    return {
      clusterId,
      nodeId: id,
      role,
      term,
      leaderId: leader ?? '',
      commitIndex,
      appliedIndex,
      ready: problem === undefined,
      ...(problem !== undefined && { problem }),
      members: addresses.members.map((nodeId) => ({ nodeId, endpoint: addresses.of(nodeId, called) })),
    };
  }

  get defect(): string | undefined {
    return this.#options.defect() ?? this.#options.progress.problem(DEFECT_MS);
  }

  get #problem(): string | undefined {
    if (this.#stopped) return 'the node is shutting down';
    if (this.#options.awaitsSnapshot()) return 'the node is still copying the database from another node';
    const problem = this.defect ?? this.#options.progress.problem(UNREADY_MS);
    return problem ?? (this.#options.host.status.leader === undefined ? 'no leader is known' : undefined);
  }

  metrics(accept: string | undefined): Promise<{ contentType: string; text: string }> {
    return this.#options.metrics.expose(accept);
  }

  stop(): void {
    this.#stopped = true;
  }

  #write(query: Query, deadlineMs: number, signal: AbortSignal, trace: RequestTrace | undefined): Promise<StatementOutcome> {
    const command = commandOf(query);
    const propose = (place?: LogPlace) =>
      this.#inTime<StatementOutcome>(deadlineMs, signal, (resolve, reject) =>
        this.#options.mailbox.tell({
          type: 'write',
          command,
          deadlineMs,
          resolve,
          reject,
          trace: trace?.enqueue('write', this.#mailboxDepth),
          place,
        }),
      );
    if (this.#admission.mayEnter(query.sql)) return propose();
    if (this.#heldBytes >= MAX_HELD_BYTES)
      throw new RpcError(
        'overloaded',
        `node ${this.#options.id} has reached its limit for waiting writes (${this.#heldBytes} bytes)`,
      );
    const inTime = (event: Promise<void>) =>
      this.#inTime<void>(deadlineMs, signal, (resolve) => void event.then(resolve)).catch((error: unknown) => {
        throw definite(toRpcError(error));
      });
    this.#heldBytes += command.byteLength;
    return this.#admission
      .enter({ ...query, deadlineMs, signal, inTime }, propose)
      .finally(() => (this.#heldBytes -= command.byteLength));
  }

  #read(query: Query, deadlineMs: number, call: CallContext, trace: RequestTrace | undefined): Promise<StatementOutcome> {
    if (this.#staleCache)
      return this.#staleCache.get(JSON.stringify([query.sql, query.params]), () =>
        this.#readWhen((allow) => allow(), query, deadlineMs, call, trace),
      );
    const confirm = (resolve: () => void, reject: (error: Error) => void) =>
      this.#options.mailbox.tell({
        type: 'read',
        deadlineMs,
        resolve,
        reject,
        trace: trace?.enqueue('read', this.#mailboxDepth),
      });
    return this.#readWhen(confirm, query, deadlineMs, call, trace);
  }

  get #mailboxDepth(): number {
    return this.#options.mailbox.statistics().mailboxDepth;
  }

  /** Reads this node's database as soon as `confirm` allows it. */
  async #readWhen(
    confirm: (allow: () => void, refuse: (error: Error) => void) => void,
    { sql, params }: Query,
    deadlineMs: number,
    { signal, room }: CallContext,
    trace: RequestTrace | undefined,
  ): Promise<StatementOutcome> {
    /** The pending read. Set only while the caller still waits. */
    let read: LocalRead | undefined;
    try {
      checkParameters(params);
      return await this.#inTime<StatementOutcome>(deadlineMs, signal, (resolve, reject) => {
        read = { sql, params, room, trace, resolve, reject };
        confirm(() => read && this.#reads.add(read), reject);
      });
    } catch (error) {
      if (read !== undefined) this.#reads.drop(read);
      read = undefined;
      throw error instanceof CommandError ? new RpcError('invalid-request', error.message, { cause: error }) : error;
    }
  }

  /** Waits until the deadline passes or the caller gives up. */
  #inTime<T>(
    deadlineMs: number,
    signal: AbortSignal,
    begin: (resolve: (value: T) => void, reject: (error: unknown) => void) => void,
  ): Promise<T> {
    const { clock } = this.#options;
    if (signal.aborted)
      return Promise.reject(new RpcError('cancelled', 'the request was cancelled before it began', { maybeApplied: false }));
    return new Promise((resolve, reject) => {
      const fail = (error: unknown) => {
        cancelTimer();
        unlisten();
        reject(error);
      };
      const cancelTimer = clock.schedule(deadlineMs - clock.now(), () =>
        fail(new RpcError('deadline-exceeded', 'the deadline passed before the request was answered')),
      );
      const unlisten = onAbort(signal, () => fail(new RpcError('cancelled', 'the caller cancelled the request')));
      begin((value) => {
        cancelTimer();
        unlisten();
        resolve(value);
      }, fail);
    });
  }
}

/** @throws RpcError for parameters that SQL cannot hold */
function commandOf(query: Query): Uint8Array {
  try {
    return encodeCommand(query);
  } catch (error) {
    if (error instanceof CommandError) throw new RpcError('invalid-request', error.message, { cause: error });
    throw error;
  }
}

/** @throws RpcError for SQL that no node would run */
function kindOf(sql: string): 'read' | 'write' {
  try {
    return classify(sql);
  } catch (error) {
    if (error instanceof SqlTextError) throw new RpcError(error.code, error.message, { cause: error });
    throw error;
  }
}
