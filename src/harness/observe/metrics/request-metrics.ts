// Exposes the requests of all loads as Prometheus metrics, whether a flow made them or they are operations themselves.

import { hideSecrets } from '../../../runtime/secrets.ts';
import { HARNESS_METRICS } from '../../../telemetry/harness-metrics.ts';
import type { Histogram, Series } from '../../../telemetry/histogram.ts';
import type { Ended } from '../../load/statistics/ended.ts';
import { MAX_CODES } from '../../load/statistics/failures/failure-counts.ts';
import { NameLimit } from '../../load/statistics/name-limit.ts';
import type { Outcome } from '../../result/schema.ts';
import type { SeriesReaders } from './series-readers.ts';

interface RequestMeter {
  readonly ended: Record<Outcome, number>;
  readonly times: Series;
  readonly slowest: { seconds: number };
}

interface LoadMeter {
  readonly requests: Map<string, RequestMeter>;
  readonly errors: Map<string, number>;
  startMs: number;
  endMs: number;
}

/** The caller must limit the number of distinct names. */
export class RequestMetrics {
  readonly #registry: SeriesReaders;
  readonly #times: Histogram;
  readonly #loads = new Map<string, LoadMeter>();
  readonly #codes = new NameLimit(MAX_CODES, () => false);
  /** Names beyond the limit of a label share one series. They must share one maximum too, because the registry would add theirs. */
  readonly #slowest = new Map<Series, RequestMeter['slowest']>();

  constructor(registry: SeriesReaders) {
    this.#registry = registry;
    this.#times = registry.histogram('distributed_load_request_time_seconds');
  }

  /** Creates the series of a request at 0, so that Prometheus sees its first values as an increase. */
  declare(load: string, name: string): void {
    this.#addRequest(this.#loads.get(load) ?? this.#addLoad(load), load, name);
  }

  add({ load, operation: name, outcome, code = 'unknown', scheduledMs, atMs }: Ended): void {
    const ofLoad = this.#loads.get(load) ?? this.#addLoad(load);
    const { ended, times, slowest } = ofLoad.requests.get(name) ?? this.#addRequest(ofLoad, load, name);
    if (scheduledMs < ofLoad.startMs) ofLoad.startMs = scheduledMs;
    if (atMs > ofLoad.endMs) ofLoad.endMs = atMs;
    ended[outcome]++;
    if (outcome !== 'ok') return this.#countError(ofLoad, load, this.#codes.of(load, code));
    const seconds = (atMs - scheduledMs) / 1_000;
    times.observe(seconds);
    if (seconds > slowest.seconds) slowest.seconds = seconds;
  }

  #addLoad(load: string): LoadMeter {
    const meter: LoadMeter = { requests: new Map(), errors: new Map(), startMs: Infinity, endMs: 0 };
    this.#registry.collect('distributed_load_running_seconds', { load }, () => Math.max(0, meter.endMs - meter.startMs) / 1_000);
    this.#loads.set(load, meter);
    return meter;
  }

  #addRequest({ requests }: LoadMeter, load: string, given: string): RequestMeter {
    const labels = { load, name: hideSecrets(given) };
    const ended = { ok: 0, fail: 0, info: 0 };
    for (const outcome of HARNESS_METRICS.distributed_load_requests_total.labels.outcome.values)
      this.#registry.collect('distributed_load_requests_total', { ...labels, outcome }, () => ended[outcome]);
    const times = this.#times.series(labels);
    const slowest = this.#slowest.get(times) ?? { seconds: 0 };
    if (!this.#slowest.has(times))
      this.#registry.collect('distributed_load_slowest_request_seconds', labels, () => slowest.seconds);
    this.#slowest.set(times, slowest);
    const meter = { ended, times, slowest };
    requests.set(given, meter);
    return meter;
  }

  #countError({ errors }: LoadMeter, load: string, code: string): void {
    const count = errors.get(code) ?? 0;
    if (count === 0)
      this.#registry.collect(
        'distributed_load_request_errors_total',
        { load, code: hideSecrets(code) },
        () => errors.get(code) ?? 0,
      );
    errors.set(code, count + 1);
  }
}
