// A histogram for prom-client's registry. prom-client's own turns the labels and the bucket's bound
// into text for every sample, and a write records about ten samples.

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

interface Series {
  readonly labels: Readonly<Record<string, string>>;
  /** By bucket, not cumulative. The last bucket has no upper bound. */
  readonly counts: number[];
  readonly exemplars: (Exemplar | undefined)[];
  sum: number;
}

export class Histogram {
  readonly type = 'histogram';
  readonly name: string;
  readonly help: string;
  readonly #bounds: Float64Array;
  readonly #hasExemplars: boolean;
  readonly #guard: LabelGuard;
  readonly #series = new Map<number, Series>();

  constructor(name: string, { help, labels, buckets, exemplars }: HistogramDefinition) {
    this.name = name;
    this.help = help;
    this.#bounds = Float64Array.from(buckets);
    this.#hasExemplars = exemplars === true;
    this.#guard = new LabelGuard(labels);
  }

  /** Shows a series even if it has no samples. */
  show(labels: GivenLabels): void {
    this.#seriesOf(labels);
  }

  /** @throws TypeError if the value is not finite */
  observe(labels: GivenLabels, value: number): void {
    if (!Number.isFinite(value)) throw new TypeError(`${this.name} is a finite number, not ${value}`);
    const series = this.#seriesOf(labels);
    let bucket = 0;
    while (bucket < this.#bounds.length && value > (this.#bounds[bucket] as number)) bucket++;
    (series.counts[bucket] as number)++;
    series.sum += value;
    // Only sampled traces can be looked up by id.
    const traceId = this.#hasExemplars ? sampledTraceId() : undefined;
    if (traceId === undefined) return;
    const timestamp = Math.floor(systemClock.wallTime()) / 1_000;
    series.exemplars[bucket] = { labelSet: { trace_id: traceId }, value, timestamp };
  }

  /** The registry calls this at each scrape. */
  async get() {
    const { name, help, type } = this;
    const values = [...this.#series.values()].flatMap(({ labels: sharedLabels, counts, exemplars, sum }) => {
      let count = 0;
      const buckets = counts.map((own, bucket) => ({
        metricName: `${name}_bucket`,
        labels: { le: this.#bounds[bucket] ?? '+Inf' },
        sharedLabels,
        value: (count += own),
        exemplar: exemplars[bucket],
      }));
      return [
        ...buckets,
        { metricName: `${name}_sum`, labels: {}, sharedLabels, value: sum },
        { metricName: `${name}_count`, labels: {}, sharedLabels, value: count },
      ];
    });
    return { name, help, type, values };
  }

  #seriesOf(labels: GivenLabels): Series {
    const key = this.#guard.keyOf(labels);
    let series = this.#series.get(key);
    if (series === undefined) {
      const counts = Array.from({ length: this.#bounds.length + 1 }, () => 0);
      this.#series.set(key, (series = { labels: this.#guard.fold(labels), counts, exemplars: [], sum: 0 }));
    }
    return series;
  }
}
