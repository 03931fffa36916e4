// A histogram that is written tens of thousands of times a second. prom-client looks the series up
// for every sample, which took more of the main thread than all other counting of a run together.

import { HARNESS_METRICS } from '../../telemetry/harness-metrics.ts';
import { LabelGuard } from '../../telemetry/label-guard.ts';
import { type Family, joinLabels, labelsText } from './exposition.ts';
import { labelText, type Sample } from './sample-line.ts';

type Name = {
  [K in keyof typeof HARNESS_METRICS]: (typeof HARNESS_METRICS)[K]['type'] extends 'histogram' ? K : never;
}[keyof typeof HARNESS_METRICS];

export class Series {
  readonly #bounds: Float64Array;
  /** The last count is for values above all bounds. */
  readonly #counts: Float64Array;
  /** Names and labels of the buckets, the sum and the count. */
  readonly #heads: readonly Pick<Sample, 'name' | 'labels'>[];
  #sum = 0;

  constructor(name: string, labels: string, bounds: readonly number[]) {
    this.#bounds = Float64Array.from([...bounds, Number.POSITIVE_INFINITY]);
    this.#counts = new Float64Array(bounds.length + 1);
    this.#heads = [
      ...[...bounds, '+Inf'].map((le) => ({ name: `${name}_bucket`, labels: joinLabels(labelText('le', String(le)), labels) })),
      { name: `${name}_sum`, labels },
      { name: `${name}_count`, labels },
    ];
  }

  observe(value: number): void {
    const bounds = this.#bounds;
    let at = 0;
    while (value > (bounds[at] as number)) at++;
    (this.#counts[at] as number)++;
    this.#sum += value;
  }

  /** Buckets are cumulative, as in Prometheus. */
  samples(): Sample[] {
    let count = 0;
    return this.#heads.map(({ name, labels }, at) => {
      count += this.#counts[at] ?? 0;
      return { name, labels, value: String(at === this.#counts.length ? this.#sum : count), exemplar: undefined };
    });
  }
}

export class SeriesHistogram {
  readonly #name: Name;
  readonly #bounds: readonly number[];
  readonly #guard: LabelGuard;
  readonly #series = new Map<string, Series>();

  constructor(name: Name) {
    const { buckets, labels } = HARNESS_METRICS[name];
    this.#name = name;
    this.#bounds = buckets;
    this.#guard = new LabelGuard(labels);
  }

  /** Keep the series if you write it often. Labels over their cardinality limit share one. */
  series(labels: Readonly<Record<string, string>>): Series {
    const text = labelsText(this.#guard.fold(labels));
    let series = this.#series.get(text);
    if (series === undefined) this.#series.set(text, (series = new Series(this.#name, text, this.#bounds)));
    return series;
  }

  family(): Family {
    const name = this.#name;
    const samples = [...this.#series.values()].flatMap((series) => series.samples());
    return { name, type: 'histogram', help: HARNESS_METRICS[name].help, samples };
  }
}
