// The catalogue of all metrics and spans. Tests check code, dashboards and docs against it.
// To add a signal, add an entry. The accessors take their types from it.

import { GENERATOR_METRICS, HARNESS_METRICS } from './harness-metrics.ts';
import { atMost, type MetricDefinition, oneOf, type OneOf, type SpanDefinition, tenPerDecade } from './signal.ts';

// Fine enough for a p99. Native histograms would be finer and cheaper, but prom-client 15 has none.
const REQUEST_SECONDS = tenPerDecade(0.000_5, 10);
const DISK_SECONDS = tenPerDecade(0.000_05, 1);
const BATCH_SIZES = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024] as const;

/** Our nodes have few methods. Programs that use these metrics for their own services have more. */
const METHOD = atMost(32);
const OUTCOME = oneOf('ok', 'fail', 'info');
const NAME = atMost(32);

export const NODE_METRICS = {
  distributed_requests_total: {
    type: 'counter',
    unit: 'count',
    help: 'Requests answered, by method and outcome (ok; fail: definitely not applied; info: maybe applied).',
    labels: { method: METHOD, outcome: OUTCOME },
  },
  distributed_request_duration_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time from receiving a request to answering it.',
    labels: { method: METHOD, outcome: OUTCOME },
    buckets: REQUEST_SECONDS,
    exemplars: true,
  },
  distributed_active_connections: {
    type: 'gauge',
    unit: 'count',
    help: 'Connections that are open now: sessions of clients (grpc), sockets (http), streams of peers (peer).',
    labels: { transport: oneOf('grpc', 'http', 'peer') },
  },
  distributed_errors_total: {
    type: 'counter',
    unit: 'count',
    help: 'Errors answered, by the code of the error registry.',
    labels: { code: atMost(64) },
  },

  distributed_raft_term: { type: 'gauge', unit: 'count', help: 'Current Raft term.', labels: {} },
  distributed_raft_role: {
    type: 'gauge',
    unit: 'state',
    help: 'Raft role of this node: 1 for the current one.',
    labels: { role: oneOf('follower', 'pre-candidate', 'candidate', 'leader') },
    stateLabel: 'role',
  },
  distributed_raft_leader_changes_total: {
    type: 'counter',
    unit: 'count',
    help: 'How often this node learned of another leader than before.',
    labels: {},
  },
  distributed_store_differences_total: {
    type: 'counter',
    unit: 'count',
    help: 'How often the database of this node and that of a peer differed at one applied index.',
    labels: {},
  },
  distributed_store_rebuilds_total: {
    type: 'counter',
    unit: 'count',
    help: 'How often this node found its database damaged and made it again.',
    labels: {},
  },
  distributed_raft_proposals_total: {
    type: 'counter',
    unit: 'count',
    help: 'Proposals, by what became of them (refused: definitely not applied; lost: maybe applied).',
    labels: { result: oneOf('applied', 'refused', 'lost') },
  },
  distributed_raft_messages_total: {
    type: 'counter',
    unit: 'count',
    help: 'Raft messages sent to peers (append: with entries; heartbeat: without, also to confirm a read).',
    labels: { kind: oneOf('append', 'heartbeat', 'other') },
  },
  distributed_raft_in_flight_proposals: {
    type: 'gauge',
    unit: 'count',
    help: 'Proposals of this leader that are not applied yet.',
    labels: {},
  },
  distributed_raft_pending_reads: {
    type: 'gauge',
    unit: 'count',
    help: 'Reads that wait for a read index, or until it is applied.',
    labels: {},
  },
  distributed_raft_last_index: { type: 'gauge', unit: 'count', help: 'Index of the last entry of the log.', labels: {} },
  distributed_raft_log_bytes: {
    type: 'gauge',
    unit: 'bytes',
    help: 'Memory that the entries of the log take, about.',
    labels: {},
  },
  distributed_snapshots_total: {
    type: 'counter',
    unit: 'count',
    help: 'Copies of the database that this node fetched from another one because it lacked too much, by whether they arrived.',
    labels: { result: oneOf('received', 'broken') },
  },
  distributed_raft_commit_index: { type: 'gauge', unit: 'count', help: 'Index of the last committed entry.', labels: {} },
  distributed_raft_applied_index: { type: 'gauge', unit: 'count', help: 'Index of the last applied entry.', labels: {} },
  distributed_raft_commit_lag_entries: {
    type: 'gauge',
    unit: 'count',
    help: 'Entries of the log that are not known to be committed.',
    labels: {},
  },
  distributed_raft_apply_lag_entries: {
    type: 'gauge',
    unit: 'count',
    help: 'Committed entries that are not applied yet.',
    labels: {},
  },
  distributed_raft_append_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time to append one batch of entries to the log and make it durable.',
    labels: {},
    buckets: DISK_SECONDS,
  },
  distributed_raft_append_batch_entries: {
    type: 'histogram',
    unit: 'count',
    help: 'Entries appended to the log with one write.',
    labels: {},
    buckets: BATCH_SIZES,
  },
  distributed_raft_fsync_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time of one fdatasync of the log.',
    labels: {},
    buckets: DISK_SECONDS,
  },

  distributed_actor_mailbox_depth: {
    type: 'gauge',
    unit: 'count',
    help: 'Messages that wait in a mailbox.',
    labels: { actor: NAME },
  },
  distributed_actor_mailbox_wait_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'How long messages waited in a mailbox until their actor took them.',
    labels: { actor: NAME },
    buckets: DISK_SECONDS,
  },
  distributed_actor_restarts_total: {
    type: 'counter',
    unit: 'count',
    help: 'Restarts of an actor by its supervisor.',
    labels: { actor: NAME },
  },
  distributed_actor_dead_letters_total: {
    type: 'counter',
    unit: 'count',
    help: 'Messages that no actor received, by the actor they were for.',
    labels: { actor: NAME },
  },

  distributed_store_apply_batch_entries: {
    type: 'histogram',
    unit: 'count',
    help: 'Committed entries applied in one transaction.',
    labels: {},
    buckets: BATCH_SIZES,
  },
  distributed_store_apply_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time to apply one batch of committed entries.',
    labels: {},
    buckets: DISK_SECONDS,
  },

  distributed_store_read_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time of one read of the store, the wait for a reader not included.',
    labels: {},
    buckets: REQUEST_SECONDS,
  },

  distributed_context_problems_total: {
    type: 'counter',
    unit: 'count',
    help: 'Requests whose trace or baggage headers were malformed.',
    labels: { transport: oneOf('grpc', 'http') },
  },
} as const satisfies Record<string, MetricDefinition>;

export const CLIENT_METRICS = {
  distributed_breaker_state: {
    type: 'gauge',
    unit: 'state',
    help: 'State of a circuit breaker: 1 for the current one.',
    labels: { breaker: NAME, state: oneOf('closed', 'open', 'half-open') },
    stateLabel: 'state',
  },
  distributed_breaker_transitions_total: {
    type: 'counter',
    unit: 'count',
    help: 'Changes of state of a circuit breaker, by the new state.',
    labels: { breaker: NAME, to: oneOf('closed', 'open', 'half-open') },
  },
  distributed_breaker_rejected_total: {
    type: 'counter',
    unit: 'count',
    help: 'Calls that a circuit breaker did not let through.',
    labels: { breaker: NAME },
  },

  distributed_retry_attempts_total: {
    type: 'counter',
    unit: 'count',
    help: 'Attempts after the first one, by operation.',
    labels: { operation: NAME },
  },
  distributed_retry_budget_exhausted_total: {
    type: 'counter',
    unit: 'count',
    help: 'Retries that were not made because the budget was spent.',
    labels: { operation: NAME },
  },
  distributed_retry_budget_tokens: {
    type: 'gauge',
    unit: 'count',
    help: 'Retries that the budget of a client allows now.',
    labels: {},
  },
} as const satisfies Record<string, MetricDefinition>;

/** Metrics of nodes, clients and the harness. */
export const SHARED_METRICS = {
  distributed_pool_size: {
    type: 'gauge',
    unit: 'count',
    help: 'Resources of a pool, those being made or destroyed included.',
    labels: { pool: NAME },
  },
  distributed_pool_idle: { type: 'gauge', unit: 'count', help: 'Resources of a pool that nobody uses.', labels: { pool: NAME } },
  distributed_pool_waiting: { type: 'gauge', unit: 'count', help: 'Callers that wait for a resource.', labels: { pool: NAME } },
  distributed_pool_wait_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'How long callers waited for the resource they got.',
    labels: { pool: NAME },
    buckets: REQUEST_SECONDS,
  },
  distributed_pool_created_total: { type: 'counter', unit: 'count', help: 'Resources made.', labels: { pool: NAME } },
  distributed_pool_create_failures_total: {
    type: 'counter',
    unit: 'count',
    help: 'Resources that could not be made.',
    labels: { pool: NAME },
  },
  distributed_pool_destroyed_total: {
    type: 'counter',
    unit: 'count',
    help: 'Resources destroyed, by reason.',
    labels: { pool: NAME, reason: oneOf('idle', 'lifetime', 'recycle', 'discarded', 'leaked', 'late', 'closed') },
  },
  distributed_pool_timeouts_total: {
    type: 'counter',
    unit: 'count',
    help: 'Callers that got no resource in time.',
    labels: { pool: NAME },
  },

  distributed_event_loop_delay_seconds: {
    type: 'gauge',
    unit: 'seconds',
    help: 'How late the event loop was since the last scrape.',
    labels: { statistic: oneOf('p50', 'p99', 'max') },
  },
  distributed_event_loop_utilization_ratio: {
    type: 'gauge',
    unit: 'ratio',
    help: 'Share of time since the last scrape in which the event loop was busy, 0 to 1.',
    labels: {},
  },

  distributed_trace_spans_total: {
    type: 'counter',
    unit: 'count',
    help: 'Spans that were to be sent, by what became of them. Of a process that traces.',
    labels: { result: oneOf('exported', 'dropped') },
  },
  distributed_collect_errors_total: {
    type: 'counter',
    unit: 'count',
    help: 'Values that could not be read at scrape time, by metric.',
    labels: { metric: atMost(64) },
  },
} as const satisfies Record<string, MetricDefinition>;

export const METRICS = {
  ...NODE_METRICS,
  ...CLIENT_METRICS,
  ...SHARED_METRICS,
  ...GENERATOR_METRICS,
  ...HARNESS_METRICS,
} as const;

const SERVER = { 'server.address': 'string', 'server.port': 'number' } as const;
const HTTP = { 'http.request.method': 'string', 'http.response.status_code': 'number' } as const;
const RPC = { 'rpc.system.name': 'string', 'rpc.method': 'string', 'rpc.status_code': 'string' } as const;
const RAFT = { 'windtunnel.node.id': 'string', 'windtunnel.raft.term': 'number' } as const;
/** Code of the failure, on spans of failed work. */
const ERROR = { 'error.type': 'string' } as const;
/** How long the event loop had been busy when a message was read: its longest possible wait. */
const LOOP = { 'windtunnel.event_loop.busy_ms': 'number' } as const;
/** The quickest TCP handshake of the load, if the server is on another machine. */
const ROUND_TRIP = { 'windtunnel.round_trip_ms': 'number' } as const;

/**
 * All kinds of spans. A span of something that the user asked for gets its own name, as
 * OpenTelemetry's conventions recommend. `named` describes it.
 */
export const SPANS = {
  'load.operation': {
    kind: 'internal',
    named: 'operation and load: write registers',
    help: 'One operation of a load, from the instant the schedule wanted it to start: the root of a trace. Faults that began or ended meanwhile are events.',
    attributes: {
      ...ERROR,
      'windtunnel.run': 'string',
      'windtunnel.scenario': 'string',
      'windtunnel.load': 'string',
      'windtunnel.operation': 'string',
      'windtunnel.phase': 'string',
      'windtunnel.fault': 'string',
      'windtunnel.outcome': 'string',
      'windtunnel.late_ms': 'number',
      'windtunnel.paused_ms': 'number',
    },
  },
  'load.wait': {
    kind: 'internal',
    named: 'the part of the breakdown: wait: retry pause',
    help: 'Time that no other span shows, with its cause. Only exported traces have it.',
    attributes: { 'windtunnel.wait.cause': 'string', 'windtunnel.fault': 'string' },
  },
  'http.request': {
    kind: 'client',
    named: 'method: GET',
    help: 'One HTTP request of a load, or of the `http` of a client, with the wait for a connection.',
    attributes: {
      ...HTTP,
      ...SERVER,
      ...LOOP,
      ...ROUND_TRIP,
      ...ERROR,
      'url.full': 'string',
      'windtunnel.operation': 'string',
      'http.request.resend_count': 'number',
      'windtunnel.server_timing': 'string',
    },
  },
  'grpc.call': {
    kind: 'client',
    named: 'service and method: shop.Cart/Add',
    help: 'One call of a gRPC load, with the wait for a connection.',
    attributes: { ...RPC, ...SERVER, ...LOOP, ...ROUND_TRIP, ...ERROR, 'windtunnel.operation': 'string' },
  },
  'client.execute': {
    kind: 'client',
    named: 'what the SQL does: INSERT registers',
    help: 'One call of Client.execute, with all its attempts.',
    attributes: {
      ...ERROR,
      'db.system.name': 'string',
      'db.query.summary': 'string',
      'db.query.text': 'string',
      'windtunnel.attempts': 'number',
    },
  },
  'retry.attempt': {
    kind: 'client',
    named: 'service and method: windtunnel.v1.QueryService/ExecuteQuery',
    help: 'One attempt to have a node execute it, the pause before it not included.',
    attributes: {
      ...RPC,
      ...SERVER,
      ...LOOP,
      ...ERROR,
      'windtunnel.attempt': 'number',
      'windtunnel.breaker.state': 'string',
      'windtunnel.frame.requests': 'number',
    },
  },
  'pool.acquire': {
    kind: 'internal',
    help: 'Waiting for a pooled resource: a session or a connection of a client, a reader of a node.',
    attributes: { ...ERROR, 'windtunnel.pool.name': 'string', 'windtunnel.pool.waiting': 'number' },
  },
  'rpc.server': {
    kind: 'server',
    named: 'service and method, or method and path: POST /query',
    help: 'One request at the node that received it.',
    attributes: {
      ...RPC,
      ...HTTP,
      ...LOOP,
      ...ERROR,
      'http.route': 'string',
      'url.path': 'string',
      'url.scheme': 'string',
      'windtunnel.node.id': 'string',
      'windtunnel.outcome': 'string',
    },
  },
  'raft.mailbox': {
    kind: 'internal',
    help: 'A request waiting for the Raft actor.',
    attributes: { ...RAFT, 'windtunnel.mailbox.depth': 'number' },
  },
  'raft.quorum': {
    kind: 'internal',
    help: 'From proposing an entry to its commit. Below it is what made it durable on the majority that it waited for.',
    attributes: { ...RAFT, ...ERROR, 'windtunnel.raft.index': 'number', 'windtunnel.raft.durable_on': 'string' },
  },
  'raft.append': {
    kind: 'internal',
    help: 'Appending the entry to the log, with others that were there, until it is durable.',
    attributes: { ...RAFT, ...LOOP, 'windtunnel.raft.index': 'number', 'windtunnel.append.entries': 'number' },
  },
  'raft.fsync': {
    kind: 'internal',
    help: 'Making appended entries durable.',
    attributes: { ...RAFT, 'windtunnel.append.bytes': 'number' },
  },
  'raft.replicate': {
    kind: 'internal',
    help: 'From sending the entry to a follower to its acknowledgement.',
    attributes: { ...RAFT, ...LOOP, 'windtunnel.peer.id': 'string', 'windtunnel.replicate.attempts': 'number' },
  },
  'store.apply': {
    kind: 'internal',
    help: 'From the commit of an entry until the transaction is over that applies it, with others that were committed.',
    attributes: { 'db.system.name': 'string', 'windtunnel.apply.entries': 'number', 'windtunnel.raft.index': 'number' },
  },
  'raft.read-index': {
    kind: 'internal',
    help: 'Confirming leadership for a read, and waiting until the store is that far.',
    attributes: RAFT,
  },
  'store.read': {
    kind: 'internal',
    help: 'Running one read of the store, in the node itself or on a reader.',
    attributes: { ...ERROR, 'db.system.name': 'string' },
  },
} as const satisfies Record<string, SpanDefinition>;

export type MetricName = keyof typeof METRICS;
export type MetricNameOf<Type extends MetricDefinition['type']> = {
  [Name in MetricName]: (typeof METRICS)[Name]['type'] extends Type ? Name : never;
}[MetricName];
export type CounterName = MetricNameOf<'counter'>;
export type GaugeName = MetricNameOf<'gauge'>;
export type HistogramName = MetricNameOf<'histogram'>;

/** All labels of a metric, with their allowed values where the catalogue lists them. */
export type LabelsOf<Name extends MetricName> = keyof (typeof METRICS)[Name]['labels'] extends never
  ? Readonly<Record<string, never>>
  : { readonly [Label in keyof (typeof METRICS)[Name]['labels']]: ValueOf<(typeof METRICS)[Name]['labels'][Label]> };
type ValueOf<Bound> = Bound extends OneOf<infer Value> ? Value : string;

/** The labels of a metric whose values the catalogue does not list. */
export type OpenLabelsOf<Name extends MetricName> =
  OpenLabel<Name> extends never ? Readonly<Record<string, never>> : { readonly [Label in OpenLabel<Name>]: string };
type OpenLabel<Name extends MetricName> = {
  [Label in keyof (typeof METRICS)[Name]['labels']]: (typeof METRICS)[Name]['labels'][Label] extends OneOf<string>
    ? never
    : Label;
}[keyof (typeof METRICS)[Name]['labels']];

/** Gauges whose series are states, and the types of their labels. */
export type StateName = { [Name in GaugeName]: (typeof METRICS)[Name] extends { stateLabel: string } ? Name : never }[GaugeName];
type StateLabel<Name extends StateName> = (typeof METRICS)[Name]['stateLabel'] & keyof LabelsOf<Name>;
export type StateOf<Name extends StateName> = LabelsOf<Name>[StateLabel<Name>];
export type OtherLabelsOf<Name extends StateName> = Omit<LabelsOf<Name>, StateLabel<Name>>;

export type SpanName = keyof typeof SPANS;
interface AttributeTypes {
  readonly string: string;
  readonly number: number;
  readonly boolean: boolean;
}
export type AttributesOf<Name extends SpanName> = {
  readonly [Key in keyof (typeof SPANS)[Name]['attributes']]?:
    | AttributeTypes[(typeof SPANS)[Name]['attributes'][Key] & keyof AttributeTypes]
    | undefined;
};
