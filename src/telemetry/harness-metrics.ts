// The harness's part of the catalogue: load, faults, links, and the load generators.

import { atMost, type MetricDefinition, oneOf, tenPerDecade } from './signal.ts';

/** Prometheus draws every longer time at the highest bound. Each further decade costs ten series for each request. */
const MAX_SECONDS = 1_000;
const LATENCY_SECONDS = tenPerDecade(0.000_25, MAX_SECONDS);
const LAG_SECONDS = tenPerDecade(0.000_1, MAX_SECONDS);

const LOAD = atMost(4);
const OPERATION = { load: LOAD, operation: atMost(8) } as const;
const NAMED = { load: LOAD, name: atMost(32) } as const;
const PHASE = oneOf('warmup', 'baseline', 'fault', 'recovery', 'after');
/** Ids of nodes. All clients count as one. */
const DIRECTION = { from: atMost(16), to: atMost(16) } as const;
/** Services, and the statement or route. The last two names follow OpenTelemetry, and are empty for HTTP and gRPC. */
const CALL = {
  from: atMost(16),
  to: atMost(16),
  route: atMost(64),
  db_system_name: atMost(8),
  db_query_text: atMost(128),
} as const;

export const GENERATOR_METRICS = {
  distributed_generator_cpu_seconds_total: {
    type: 'counter',
    unit: 'seconds',
    help: 'CPU time of a thread that generates load.',
    labels: {},
  },
} as const satisfies Record<string, MetricDefinition>;

const MEMBER = { member: atMost(256), service: atMost(64) } as const;

/** What the members of the system use, as the harness sees it. */
export const MEMBER_METRICS = {
  distributed_member_cpu_seconds_total: {
    type: 'counter',
    unit: 'seconds',
    help: "CPU time of a member's processes since the load began.",
    labels: MEMBER,
  },
  distributed_member_memory_bytes: {
    type: 'gauge',
    unit: 'bytes',
    help: "Resident memory of a member's processes.",
    labels: MEMBER,
  },
  distributed_member_threads: { type: 'gauge', unit: 'count', help: "Threads of a member's processes.", labels: MEMBER },
  distributed_member_open_files: {
    type: 'gauge',
    unit: 'count',
    help: "Open file descriptors of a member's processes.",
    labels: MEMBER,
  },
  distributed_member_disk_read_bytes_total: {
    type: 'counter',
    unit: 'bytes',
    help: 'Bytes that a member read from storage since the load began.',
    labels: MEMBER,
  },
  distributed_member_disk_written_bytes_total: {
    type: 'counter',
    unit: 'bytes',
    help: 'Bytes that a member wrote to disk since the load began.',
    labels: MEMBER,
  },
} as const satisfies Record<string, MetricDefinition>;

/** A label with a name or a sentence from the result. A scenario pushes at most this many rows of one metric. */
export const MAX_RESULT_ROWS = 64;
const TEXT = atMost(MAX_RESULT_ROWS);
const COST = { account: TEXT, figure: atMost(8) } as const;

/**
 * The verdict and the figures of run.json, which a run pushes at the end of each scenario. The total of the requests has neither
 * `load` nor `name`.
 */
export const RESULT_METRICS = {
  distributed_result_exit_code: {
    type: 'gauge',
    unit: 'count',
    help: 'Exit code of a scenario that has ended, with its verdict in words and the commit of the run.',
    labels: { verdict: TEXT, commit: TEXT },
  },
  distributed_result_time_seconds: {
    type: 'gauge',
    unit: 'seconds',
    help: 'When the metrics of a scenario begin and end, since the Unix epoch.',
    labels: { edge: oneOf('start', 'end') },
  },
  distributed_result_reason_rank: {
    type: 'gauge',
    unit: 'count',
    help: 'Position of a reason for the verdict, or of a warning. The most serious has 1.',
    labels: { kind: oneOf('reason', 'warning'), reason: TEXT },
  },
  distributed_result_judgement_rank: {
    type: 'gauge',
    unit: 'count',
    help: 'Position of a threshold or a check, with its result. Those that did not hold come first.',
    labels: { result: TEXT, name: TEXT, limit: TEXT, observed: TEXT },
  },
  distributed_result_finding_rank: {
    type: 'gauge',
    unit: 'count',
    help: 'Position of a finding. The most important has 1.',
    labels: { finding: TEXT, remedy: TEXT },
  },
  distributed_result_fault_start_seconds: {
    type: 'gauge',
    unit: 'seconds',
    help: 'When a fault began, from the start of the scenario.',
    labels: { fault: TEXT, during: TEXT, effect: TEXT },
  },
  distributed_result_trace_seconds: {
    type: 'gauge',
    unit: 'seconds',
    help: 'Response time of a kept trace that is among the slowest. An exported trace has its id in the label jaeger too.',
    labels: { trace_id: TEXT, jaeger: TEXT, name: TEXT, outcome: TEXT, phase: PHASE, page: TEXT },
  },
  distributed_result_cost_bytes: {
    type: 'gauge',
    unit: 'bytes',
    help: 'Bytes that an operation, an idle second or a fault cost all members, by the figure of run.json.',
    labels: COST,
  },
  distributed_result_cost_seconds: { type: 'gauge', unit: 'seconds', help: 'The same for costs in time.', labels: COST },
  distributed_result_cost_events: {
    type: 'gauge',
    unit: 'count',
    help: 'The same for messages, connections and elections.',
    labels: COST,
  },
  distributed_result_requests: { type: 'gauge', unit: 'count', help: 'Requests of a scenario that has ended.', labels: NAMED },
  distributed_result_failed_requests: {
    type: 'gauge',
    unit: 'count',
    help: 'Failed requests of a scenario that has ended.',
    labels: NAMED,
  },
  distributed_result_request_rate: { type: 'gauge', unit: 'count', help: 'Requests a second after the warm-up.', labels: NAMED },
  distributed_result_response_time_seconds: {
    type: 'gauge',
    unit: 'seconds',
    help: 'Exact response times of the successes after the warm-up.',
    labels: { ...NAMED, statistic: oneOf('mean', 'p50', 'p95', 'p99', 'max') },
  },
} as const satisfies Record<string, MetricDefinition>;

export const HARNESS_METRICS = {
  ...MEMBER_METRICS,
  ...RESULT_METRICS,

  distributed_fault_active: {
    type: 'gauge',
    unit: 'state',
    help: 'Whether a fault lasts: 1 from its beginning to its end.',
    labels: { kind: atMost(16), target: atMost(32) },
  },

  distributed_member_role: {
    type: 'gauge',
    unit: 'state',
    help: 'Role of a member: 1 for the current one. A member that has not said whether it leads is up.',
    labels: { member: MEMBER.member, role: oneOf('leader', 'follower', 'candidate', 'pre-candidate', 'up', 'down') },
  },

  distributed_load_phase: {
    type: 'gauge',
    unit: 'state',
    help: 'Phase of the scenario: 1 for the current one.',
    labels: { phase: PHASE },
    stateLabel: 'phase',
  },
  distributed_load_start_time_seconds: {
    type: 'gauge',
    unit: 'seconds',
    help: 'When the scenario began, since the Unix epoch.',
    labels: {},
  },
  distributed_load_offered_total: {
    type: 'counter',
    unit: 'count',
    help: 'Operations that were due, whether or not they could begin.',
    labels: {},
  },
  distributed_load_started_total: { type: 'counter', unit: 'count', help: 'Operations that began.', labels: {} },
  distributed_load_dropped_total: {
    type: 'counter',
    unit: 'count',
    help: 'Operations that were due and for which no virtual user was free.',
    labels: { load: LOAD },
  },
  distributed_load_in_flight: { type: 'gauge', unit: 'count', help: 'Operations that have begun and not ended.', labels: {} },
  distributed_load_operations_total: {
    type: 'counter',
    unit: 'count',
    help: 'Operations that ended, by the phase in which they were due (ok: answered, also a compare-and-set that found another value; fail: definitely not applied; info: maybe applied).',
    labels: { ...OPERATION, outcome: oneOf('ok', 'fail', 'info'), phase: PHASE },
  },
  distributed_load_response_time_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time from the instant the schedule wanted an operation to its end, of those that succeeded.',
    labels: OPERATION,
    buckets: LATENCY_SECONDS,
    exemplars: true,
  },
  distributed_load_service_time_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time from the actual send of an operation to its end, of those that succeeded.',
    labels: OPERATION,
    buckets: LATENCY_SECONDS,
  },
  distributed_load_lag_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'How late operations began, by the fault of the generator or for want of a free user.',
    labels: {},
    buckets: LAG_SECONDS,
  },

  distributed_load_users: { type: 'gauge', unit: 'count', help: 'Virtual users that are active.', labels: { load: LOAD } },
  distributed_load_requests_total: {
    type: 'counter',
    unit: 'count',
    help: 'Requests that ended, inside flows or not. An operation without requests, such as a statement, counts as one.',
    labels: { ...NAMED, outcome: oneOf('ok', 'fail', 'info') },
  },
  distributed_load_request_errors_total: {
    type: 'counter',
    unit: 'count',
    help: 'Requests that failed, by their error code. A series begins with its first error.',
    labels: { load: LOAD, code: atMost(32) },
  },
  distributed_load_request_time_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Response time of the requests that succeeded, with their waits in the client.',
    labels: NAMED,
    buckets: LATENCY_SECONDS,
  },
  distributed_load_slowest_request_seconds: {
    type: 'gauge',
    unit: 'seconds',
    help: 'Longest response time of a request that succeeded.',
    labels: NAMED,
  },
  distributed_load_running_seconds: {
    type: 'gauge',
    unit: 'seconds',
    help: "Time from the start of a load's first request to the end of its latest one.",
    labels: { load: LOAD },
  },

  distributed_load_bytes_total: {
    type: 'counter',
    unit: 'bytes',
    help: 'Bytes of the requests and responses of loads over HTTP and gRPC.',
    labels: { load: LOAD, direction: oneOf('sent', 'received') },
  },
  distributed_load_exchanges_total: {
    type: 'counter',
    unit: 'count',
    help: 'Requests that succeeded, and whose use of the network was measured.',
    labels: { load: LOAD },
  },
  distributed_load_exchange_seconds_total: {
    type: 'counter',
    unit: 'seconds',
    help: 'Time of those requests, by its part.',
    labels: { load: LOAD, part: oneOf('wait', 'connect', 'tls', 'first byte', 'body') },
  },

  distributed_flow_requests_total: {
    type: 'counter',
    unit: 'count',
    help: 'Requests of flows that ended, by their name.',
    labels: { ...NAMED, outcome: oneOf('ok', 'fail', 'info') },
  },
  distributed_flow_request_time_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time from the send of a request of a flow to its end, of those that succeeded.',
    labels: NAMED,
    buckets: LATENCY_SECONDS,
  },
  distributed_flow_first_event_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time from a request to the first event of its streamed answer.',
    labels: NAMED,
    buckets: LATENCY_SECONDS,
  },
  distributed_flow_event_gap_seconds: {
    type: 'histogram',
    unit: 'seconds',
    help: 'Time between two events of a streamed answer.',
    labels: NAMED,
    buckets: LATENCY_SECONDS,
  },
  distributed_flow_checks_total: {
    type: 'counter',
    unit: 'count',
    help: 'Named checks of flows, by whether they passed.',
    labels: { ...NAMED, value: oneOf('true', 'false') },
  },
  distributed_flow_counter_total: { type: 'counter', unit: 'count', help: 'Counters that flows raise.', labels: NAMED },
  distributed_flow_rate_values_total: {
    type: 'counter',
    unit: 'count',
    help: 'Values that flows added to their rates.',
    labels: { ...NAMED, value: oneOf('true', 'false') },
  },
  distributed_flow_trend_values_total: {
    type: 'counter',
    unit: 'count',
    help: 'How many values flows added to their trends.',
    labels: NAMED,
  },
  distributed_flow_trend_accumulated: {
    type: 'gauge',
    unit: 'count',
    help: 'Sum of the values of a trend, which may be negative.',
    labels: NAMED,
  },

  distributed_dependency_calls_total: {
    type: 'counter',
    unit: 'count',
    help: 'Statements and requests between services that have ended.',
    labels: CALL,
  },
  distributed_dependency_errors_total: {
    type: 'counter',
    unit: 'count',
    help: 'Statements and requests between services that have failed.',
    labels: CALL,
  },
  distributed_dependency_call_seconds_total: {
    type: 'counter',
    unit: 'seconds',
    help: 'Time of the calls between services, without those that wait for an event.',
    labels: CALL,
  },
  distributed_link_bytes_total: {
    type: 'counter',
    unit: 'bytes',
    help: 'Bytes that a link handed to their receiver.',
    labels: DIRECTION,
  },
  distributed_link_held_bytes: { type: 'gauge', unit: 'bytes', help: 'Bytes that wait in a link.', labels: DIRECTION },
  distributed_link_connections: {
    type: 'gauge',
    unit: 'count',
    help: 'Connections through a link that are open now.',
    labels: DIRECTION,
  },
  distributed_link_resets_total: {
    type: 'counter',
    unit: 'count',
    help: 'Connections that a fault of the network cut or reset.',
    labels: DIRECTION,
  },
  distributed_link_blocked_packets_total: {
    type: 'counter',
    unit: 'count',
    help: 'Packets that a partition dropped, in a network that acts on packets.',
    labels: DIRECTION,
  },
  distributed_link_slowed_chunks_total: {
    type: 'counter',
    unit: 'count',
    help: 'Times that a fault delayed a piece of data, lost it, or let it wait for bandwidth.',
    labels: DIRECTION,
  },
  distributed_link_refused_total: {
    type: 'counter',
    unit: 'count',
    help: 'Connections that a cut link did not let come about.',
    labels: DIRECTION,
  },
} as const satisfies Record<string, MetricDefinition>;
