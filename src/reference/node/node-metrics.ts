// Metrics of a node for Prometheus. Gauges are read at each scrape.

import { NODE_METRICS, SHARED_METRICS } from '../../telemetry/catalogue.ts';
import { watchEventLoop } from '../../telemetry/event-loop.ts';
import { DistributedMetrics } from '../../telemetry/metrics.ts';
import { watchTracing } from '../../telemetry/trace-metrics.ts';
import type { TraceCounts } from '../../telemetry/tracing.ts';
import type { ActorEvent, ActorRef } from '../actor/system.ts';
import { PoolMeter } from '../pool/pool-metrics.ts';
import type { Pool } from '../pool/pool.ts';
import type { Message, RaftEvent } from '../raft/protocol.ts';
import type { Reader } from '../store/reader.ts';
import { ERRORS } from '../rpc/errors.ts';
import type { RaftHost } from './raft-host.ts';
import type { FetchProgress } from './snapshot-fetch.ts';

const RAFT_ACTOR = { actor: 'raft' } as const;
/** `unknown` is a statement that no node would run. */
const METHODS = ['read', 'write', 'unknown'] as const;

export interface WatchedParts {
  readonly host: RaftHost;
  readonly mailbox: ActorRef<never>;
  readonly readers: Pool<Reader>;
  /** Undefined without tracing. */
  readonly traceCounts: (() => TraceCounts) | undefined;
}

export class NodeMetrics {
  readonly registry = new DistributedMetrics({ metrics: { ...NODE_METRICS, ...SHARED_METRICS }, processMetrics: true });
  readonly readers = new PoolMeter(this.registry, 'readers');
  readonly #stops: (() => void)[] = [];
  #leader: string | undefined;

  constructor() {
    const { registry } = this;
    for (const method of METHODS) {
      registry.show('distributed_requests_total', { method });
      registry.show('distributed_request_duration_seconds', { method });
    }
    for (const code of Object.keys(ERRORS)) registry.show('distributed_errors_total', { code });
    registry.show('distributed_actor_restarts_total', RAFT_ACTOR);
    registry.show('distributed_actor_dead_letters_total', RAFT_ACTOR);
    registry.show('distributed_actor_mailbox_wait_seconds', RAFT_ACTOR);
    for (const transport of ['grpc', 'http', 'peer'] as const) registry.set('distributed_active_connections', { transport }, 0);
  }

  watch({ host, mailbox, readers, traceCounts }: WatchedParts): void {
    const { registry } = this;
    registry.setState('distributed_raft_role', {}, host.status.role);
    this.#stops.push(
      watchEventLoop(registry),
      registry.collect('distributed_raft_term', {}, () => host.status.term),
      registry.collect('distributed_raft_commit_index', {}, () => host.status.commitIndex),
      registry.collect('distributed_raft_applied_index', {}, () => host.status.appliedIndex),
      registry.collect('distributed_raft_last_index', {}, () => host.status.lastIndex),
      registry.collect('distributed_raft_log_bytes', {}, () => host.status.logBytes),
      registry.collect('distributed_raft_commit_lag_entries', {}, () => host.status.lastIndex - host.status.commitIndex),
      registry.collect('distributed_raft_apply_lag_entries', {}, () => host.status.commitIndex - host.status.appliedIndex),
      registry.collect('distributed_raft_in_flight_proposals', {}, () => host.waitingWrites),
      registry.collect('distributed_raft_pending_reads', {}, () => host.status.pendingReads),
      registry.collect('distributed_actor_mailbox_depth', RAFT_ACTOR, () => mailbox.statistics().mailboxDepth),
      this.readers.watch(readers),
    );
    if (traceCounts !== undefined) this.#stops.push(watchTracing(registry, traceCounts));
  }

  readonly onActorEvent = (event: ActorEvent): void => {
    const labels = { actor: event.actorId };
    if (event.type === 'restarted') this.registry.inc('distributed_actor_restarts_total', labels);
    if (event.type === 'dead-letter') this.registry.inc('distributed_actor_dead_letters_total', labels);
  };

  readonly onMailboxWait = (actor: string, waitedMs: number): void => {
    this.registry.observe('distributed_actor_mailbox_wait_seconds', { actor }, waitedMs / 1_000);
  };

  readonly onRaftEvent = (event: RaftEvent): void => {
    if (event.type !== 'role') return;
    this.registry.setState('distributed_raft_role', {}, event.role);
    if (event.leader !== undefined && event.leader !== this.#leader)
      this.registry.inc('distributed_raft_leader_changes_total', {});
    this.#leader = event.leader ?? this.#leader;
  };

  readonly onProposals = (result: 'applied' | 'refused' | 'lost', count: number): void => {
    this.registry.inc('distributed_raft_proposals_total', { result }, count);
  };

  readonly onSent = (messages: readonly Message[]): void => {
    for (const message of messages) this.registry.inc('distributed_raft_messages_total', { kind: classifyMessage(message) });
  };

  readonly onAppended = (entries: number, seconds: number): void => {
    this.registry.observe('distributed_raft_append_seconds', {}, seconds);
    if (entries > 0) this.registry.observe('distributed_raft_append_batch_entries', {}, entries);
  };

  readonly onFsync = (seconds: number): void => {
    this.registry.observe('distributed_raft_fsync_seconds', {}, seconds);
  };

  readonly onStoreRebuilt = (): void => {
    this.registry.inc('distributed_store_rebuilds_total', {});
  };

  readonly onSnapshot = ({ type: result }: FetchProgress): void => {
    this.registry.inc('distributed_snapshots_total', { result });
  };

  readonly onReplicaDiffers = (): void => {
    this.registry.inc('distributed_store_differences_total', {});
  };

  readonly onApplied = (entries: number, seconds: number): void => {
    this.registry.observe('distributed_store_apply_batch_entries', {}, entries);
    this.registry.observe('distributed_store_apply_seconds', {}, seconds);
  };

  close(): void {
    for (const stop of this.#stops.splice(0)) stop();
  }
}

function classifyMessage(message: Message): 'append' | 'heartbeat' | 'other' {
  if (message.type !== 'append-request') return 'other';
  return message.entries.length > 0 ? 'append' : 'heartbeat';
}
