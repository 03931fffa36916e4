// The metrics of k6, and the series of them that a run records. Users match the tags of their samples themselves, so tags with
// many values cost no memory.

import type { MetricKind } from '../result/parts/script.ts';
import { NearTags } from './near-tags.ts';
import type { Series, Tags } from './valid-script.ts';

export type { Tags };

const TIME: MetricKind = { type: 'trend', contains: 'time' };
const COUNTER: MetricKind = { type: 'counter', contains: 'default' };
const BYTES: MetricKind = { type: 'counter', contains: 'data' };
const RATE: MetricKind = { type: 'rate', contains: 'default' };
const GAUGE: MetricKind = { type: 'gauge', contains: 'default' };

export const BUILT_IN_METRICS: ReadonlyMap<string, MetricKind> = new Map(
  Object.entries({
    checks: RATE,
    data_received: BYTES,
    data_sent: BYTES,
    dropped_iterations: COUNTER,
    group_duration: TIME,
    grpc_req_duration: TIME,
    grpc_streams: COUNTER,
    grpc_streams_msgs_received: COUNTER,
    grpc_streams_msgs_sent: COUNTER,
    http_req_blocked: TIME,
    http_req_connecting: TIME,
    http_req_duration: TIME,
    http_req_failed: RATE,
    http_req_receiving: TIME,
    http_req_sending: TIME,
    http_req_tls_handshaking: TIME,
    http_req_waiting: TIME,
    http_reqs: COUNTER,
    iteration_duration: TIME,
    iterations: COUNTER,
    vus: GAUGE,
    vus_max: GAUGE,
    ws_connecting: TIME,
    ws_msgs_received: COUNTER,
    ws_msgs_sent: COUNTER,
    ws_ping: TIME,
    ws_session_duration: TIME,
    ws_sessions: COUNTER,
  }),
);

const NONE: readonly Series[] = [];

/** The series of a run, by their metric. */
export class SeriesIndex {
  readonly watchesRequests: boolean;
  /** Whether the bytes of requests, or the parts of their times, are recorded. */
  readonly watchesRequestDetails: boolean;
  readonly hasTags: boolean;
  readonly nearTags = new NearTags();
  readonly #byMetric: ReadonlyMap<string, readonly Series[]>;

  /** @param hasOutputs whether every sample is written, with all its tags */
  constructor(series: readonly Series[], hasOutputs = false) {
    this.#byMetric = Map.groupBy(series, ({ metric }) => metric);
    this.watchesRequests = hasOutputs || series.some(({ metric }) => /^(http_req|data_)/.test(metric));
    this.watchesRequestDetails = hasOutputs || series.some(({ metric }) => /^(http_req_(?!duration|failed)|data_)/.test(metric));
    this.hasTags = hasOutputs || series.some(({ tags }) => tags.length > 0);
  }

  of(metric: string): readonly Series[] {
    return this.#byMetric.get(metric) ?? NONE;
  }
}
