// Counters and gauges that are read at every scrape. The harness scrapes itself once a second. The
// detour through prom-client's text took half a millisecond, which shows in the p99 on two cores.

import { type CounterName, type GaugeName, type LabelsOf, METRICS } from '../../telemetry/catalogue.ts';
import { LabelGuard } from '../../telemetry/label-guard.ts';
import { type Family, labelsText } from './exposition.ts';
import type { Sample } from './sample-line.ts';

type Name = CounterName | GaugeName;

interface Metric extends Omit<Family, 'samples'> {
  readonly guard: LabelGuard;
  /** By labels. Labels over their cardinality limit share a series that sums its readers. */
  readonly series: Map<string, (() => number)[]>;
}

export class SeriesReaders {
  readonly #metrics = new Map<Name, Metric>();

  /** Returns a function that removes a gauge's series. A counter stays. */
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
        samples.push({ name, labels, value: String(readers.reduce((sum, read) => sum + read(), 0)), exemplar: undefined });
      });
      if (samples.length > 0) families.push({ name: metric.name, type: metric.type, help: metric.help, samples });
    });
    return families;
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
