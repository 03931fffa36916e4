// Exposes the requests, checks, custom metrics and streams of flows as Prometheus metrics.

import type { Series } from '../../../telemetry/histogram.ts';
import type { Ended } from '../../load/statistics/ended.ts';
import type { Sample } from '../../load/statistics/requests/sample-recorder.ts';
import type { SeriesReaders } from './series-readers.ts';

const OUTCOMES = ['ok', 'fail', 'info'] as const;

/**
 * Records the metrics of flows. The caller must limit the number of distinct names. A series is created when its first value is
 * recorded.
 */
export class FlowMetrics {
  readonly #registry: SeriesReaders;
  readonly #requests = new Map<string, Map<string, (request: Ended) => void>>();
  readonly #samples = new Map<string, Map<string, Map<string, (value: number) => void>>>();
  readonly #histograms;

  constructor(registry: SeriesReaders) {
    this.#registry = registry;
    this.#histograms = {
      request: registry.histogram('distributed_flow_request_time_seconds'),
      first_event: registry.histogram('distributed_flow_first_event_seconds'),
      event_gap: registry.histogram('distributed_flow_event_gap_seconds'),
    };
  }

  requestEnded(request: Ended): void {
    const { load, operation } = request;
    const ofLoad = innerMap(this.#requests, load);
    const count = ofLoad.getOrInsertComputed(operation, () => this.#requestMeter(request));
    count(request);
  }

  sampled(sample: Sample): void {
    const ofKind = innerMap(innerMap(this.#samples, sample.load), sample.kind);
    const count = ofKind.getOrInsertComputed(sample.name, () => this.#sampleMeter(sample));
    count(sample.value);
  }

  #requestMeter({ load, operation: name }: Ended): (request: Ended) => void {
    const ended = { ok: 0, fail: 0, info: 0 };
    const times: Series = this.#histograms.request.series({ load, name });
    for (const outcome of OUTCOMES)
      this.#registry.collect('distributed_flow_requests_total', { load, name, outcome }, () => ended[outcome]);
    return ({ outcome, sentMs, atMs }) => {
      ended[outcome]++;
      if (outcome === 'ok') times.observe((atMs - sentMs) / 1_000);
    };
  }

  #sampleMeter({ load, kind, name }: Sample): (value: number) => void {
    const [registry, labels] = [this.#registry, { load, name }];
    if (kind === 'event_rate') return () => {};
    if (kind === 'first_event' || kind === 'event_gap') {
      const times = this.#histograms[kind].series(labels);
      return (ms) => times.observe(ms / 1_000);
    }
    let [count, sum] = [0, 0];
    if (kind === 'counter') registry.collect('distributed_flow_counter_total', labels, () => sum);
    else if (kind === 'trend') {
      registry.collect('distributed_flow_trend_values_total', labels, () => count);
      registry.collect('distributed_flow_trend_accumulated', labels, () => sum);
    } else {
      const metric = kind === 'check' ? 'distributed_flow_checks_total' : 'distributed_flow_rate_values_total';
      registry.collect(metric, { ...labels, value: 'true' }, () => sum);
      registry.collect(metric, { ...labels, value: 'false' }, () => count - sum);
    }
    return (value) => {
      count++;
      sum += value;
    };
  }
}

/** Returns the map under a key, which is created at its first use. Nested maps save building and hashing a key for each event. */
function innerMap<Value>(maps: Map<string, Map<string, Value>>, key: string): Map<string, Value> {
  return maps.getOrInsertComputed(key, () => new Map<string, Value>());
}
