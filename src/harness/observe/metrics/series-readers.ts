// A small metrics registry whose values are read by callbacks at every scrape. The harness scrapes itself once a second. Doing
// that through prom-client's text format costs half a millisecond, which raises the measured p99 on two cores.

import { sum } from '../../../runtime/sum.ts';
import { type CounterName, type GaugeName, type HistogramName, type LabelsOf, METRICS } from '../../../telemetry/catalogue.ts';
import { Histogram, type Series } from '../../../telemetry/histogram.ts';
import { LabelGuard } from '../../../telemetry/label-guard.ts';
import { type Family, labelsText } from './exposition.ts';
import type { Sample } from './sample-line.ts';

type Name = CounterName | GaugeName;

interface Metric extends Omit<Family, 'samples'> {
  readonly guard: LabelGuard;
  /**
   * The callbacks that read each series, by label text. Label sets beyond the cardinality limit share one series, which is the
   * sum of their callbacks.
   */
  readonly series: Map<string, (() => number)[]>;
}

export class SeriesReaders {
  readonly #metrics = new Map<Name, Metric>();
  readonly #histograms: Histogram[] = [];
  /**
   * Caches the names and labels of a histogram's samples. Building them at each scrape would take
   * ten times as long as the rest.
   */
  readonly #heads = new Map<Series, Pick<Sample, 'name' | 'labels'>[]>();

  histogram(name: HistogramName): Histogram {
    const histogram = new Histogram(name, METRICS[name]);
    this.#histograms.push(histogram);
    return histogram;
  }

  /** Registers a series whose value comes from `read`. The returned function removes a gauge's series, but never a counter's. */
  collect<N extends Name>(name: N, labels: LabelsOf<N>, read: () => number): () => void {
    const { type, guard, series } = this.#metricOf(name);
    const text = labelsText(guard.fold(labels));
    series.set(text, [...(series.get(text) ?? []), read]);
    return () => {
      if (type === 'gauge') series.delete(text);
    };
  }

  /** Reads the series of each metric in the order in which they were added. */
  families(): Family[] {
    const families: Family[] = [];
    this.#metrics.forEach((metric, name) => {
      const samples: Sample[] = [];
      metric.series.forEach((readers, labels) => {
        samples.push({ name, labels, value: String(sum(readers, (read) => read())), exemplar: undefined });
      });
      if (samples.length > 0) families.push({ name: metric.name, type: metric.type, help: metric.help, samples });
    });
    for (const histogram of this.#histograms) {
      const samples: Sample[] = [];
      for (const series of histogram.all()) samples.push(...this.#samplesOf(histogram, series));
      families.push({ name: histogram.name, type: histogram.type, help: histogram.help, samples });
    }
    return families;
  }

  #samplesOf({ lines }: Histogram, series: Series): Sample[] {
    const heads = this.#heads.getOrInsertComputed(series, () =>
      lines.map(({ metricName: name, labels }) => ({ name, labels: labelsText({ ...labels, ...series.labels }) })),
    );
    const values = series.values();
    return heads.map(({ name, labels }, at) => ({ name, labels, value: String(values[at]), exemplar: undefined }));
  }

  #metricOf(name: Name): Metric {
    let metric = this.#metrics.get(name);
    if (metric === undefined) {
      const { type, help, labels } = METRICS[name];
      metric = { name: name.replace(/_total$/, ''), type, help, guard: new LabelGuard(labels), series: new Map() };
      this.#metrics.set(name, metric);
    }
    return metric;
  }
}
