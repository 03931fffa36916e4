// A Prometheus histogram that is written tens of thousands of times a second. It replaces prom-client's histogram, which is slow
// because it turns the labels and the bucket's bound into text for every sample.

import { systemClock } from '../runtime/clock.ts';
import { sampledTraceId } from './current-context.ts';
import { type GivenLabels, LabelGuard } from './label-guard.ts';
import type { HistogramDefinition } from './signal.ts';

/** The trace of a sample. OpenMetrics prescribes the label's name. */
interface Exemplar {
  readonly labelSet: { readonly trace_id: string };
  readonly value: number;
  /** Seconds since the Unix epoch. */
  readonly timestamp: number;
}

export class Series {
  readonly labels: Readonly<Record<string, string>>;
  /** The exemplar of each bucket, by the bucket's index. */
  readonly exemplars: (Exemplar | undefined)[] = [];
  readonly #bounds: Float64Array;
  /** The number of samples in each bucket, not cumulative. */
  readonly #counts: Float64Array;
  #sum = 0;

  /** @param bounds ascending, and the last is Infinity */
  constructor(labels: Readonly<Record<string, string>>, bounds: Float64Array) {
    this.labels = labels;
    this.#counts = new Float64Array(bounds.length);
    this.#bounds = bounds;
  }

  /** Counts a finite value, without an exemplar. Returns its bucket. */
  observe(value: number): number {
    const bounds = this.#bounds;
    let bucket = 0;
    while (value > (bounds[bucket] as number)) bucket++;
    (this.#counts[bucket] as number)++;
    this.#sum += value;
    return bucket;
  }

  /** Returns the series' values in the order of `Histogram.lines`. Buckets are cumulative, as in Prometheus. */
  values(): number[] {
    const values: number[] = [];
    let count = 0;
    for (const own of this.#counts) values.push((count += own));
    values.push(this.#sum, count);
    return values;
  }
}

export class Histogram {
  readonly type = 'histogram';
  readonly name: string;
  readonly help: string;
  /** The lines that each series has in a scrape: its buckets, its sum and its count. */
  readonly lines: readonly { readonly metricName: string; readonly labels: Readonly<Record<string, string>> }[];
  readonly #bounds: Float64Array;
  readonly #hasExemplars: boolean;
  readonly #guard: LabelGuard;
  readonly #series = new Map<number, Series>();

  constructor(name: string, { help, labels, buckets, exemplars }: HistogramDefinition) {
    this.name = name;
    this.help = help;
    this.#bounds = Float64Array.from([...buckets, Number.POSITIVE_INFINITY]);
    this.lines = [
      ...[...buckets, '+Inf'].map((le) => ({ metricName: `${name}_bucket`, labels: { le: String(le) } })),
      ...['sum', 'count'].map((suffix) => ({ metricName: `${name}_${suffix}`, labels: {} })),
    ];
    this.#hasExemplars = exemplars === true;
    this.#guard = new LabelGuard(labels);
  }

  /**
   * Returns the series for these labels, which from now on is exposed even without samples. Callers that write often should keep
   * the returned series, to save the lookup.
   */
  series(labels: GivenLabels): Series {
    const key = this.#guard.keyOf(labels);
    let series = this.#series.get(key);
    if (series === undefined) this.#series.set(key, (series = new Series(this.#guard.fold(labels), this.#bounds)));
    return series;
  }

  /** @throws TypeError if the value is not finite */
  observe(labels: GivenLabels, value: number): void {
    if (!Number.isFinite(value)) throw new TypeError(`${this.name} must be a finite number, not ${value}`);
    const series = this.series(labels);
    const bucket = series.observe(value);
    // Only sampled traces can be looked up by id.
    const traceId = this.#hasExemplars ? sampledTraceId() : undefined;
    if (traceId === undefined) return;
    const timestamp = Math.floor(systemClock.wallTime()) / 1_000;
    series.exemplars[bucket] = { labelSet: { trace_id: traceId }, value, timestamp };
  }

  all(): Series[] {
    return [...this.#series.values()];
  }

  /** prom-client's registry calls this at each scrape. */
  async get(): Promise<object> {
    const { name, help, type, lines } = this;
    const values = this.all().flatMap((series) =>
      series.values().map((value, at) => ({ ...lines[at], sharedLabels: series.labels, value, exemplar: series.exemplars[at] })),
    );
    return { name, help, type, values };
  }
}
