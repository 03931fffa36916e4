// Adds up a script's samples by metric and tags, and names the series as k6's output to Prometheus does.

import type { RemoteWriteSettings } from '../../k6/push-settings.ts';
import type { ValidScript } from '../../k6/valid-script.ts';
import type { MetricKind } from '../../result/parts/script.ts';
import type { Point } from '../../workloads/measures.ts';
import { MAX_SERIES } from './pushed-output.ts';
import type { WrittenSeries } from './remote-write-request.ts';
import { TrendBuckets } from './trend-buckets.ts';

type Labels = WrittenSeries['labels'];
type Naming = Pick<RemoteWriteSettings, 'labels' | 'trendStats' | 'usesNativeHistograms'>;

interface SeriesTotals {
  readonly labels: Labels;
  count: number;
  /** The sum of a counter, the last value of a gauge, or the values of a rate that were not 0. */
  value: number;
  readonly trend: TrendBuckets | undefined;
}

const OVERFLOW = { overflow: 'true' };
const UNIT_SUFFIXES: Readonly<Record<MetricKind['contains'], string>> = { time: '_seconds', data: '_bytes', default: '' };

export class ScriptSeries {
  readonly #metrics: ReadonlyMap<string, { readonly kind: MetricKind; readonly series: Map<string, SeriesTotals> }>;
  readonly #naming: Naming;
  readonly #onOverflow: (metric: string) => void;

  constructor(metrics: ValidScript['metrics'], naming: Naming, onOverflow: (metric: string) => void) {
    this.#metrics = new Map(Object.entries(metrics).map(([name, kind]) => [name, { kind, series: new Map() }]));
    this.#naming = naming;
    this.#onOverflow = onOverflow;
  }

  add(points: readonly Point[]): void {
    let last: { readonly tags: Point[3]; readonly labels: Labels; readonly key: string } | undefined;
    for (const [name, , given, tags] of points) {
      const metric = this.#metrics.get(name);
      if (metric === undefined) continue;
      if (last?.tags !== tags) last = { tags, ...this.#toLabels(tags) };
      const { kind, series } = metric;
      const isFull = series.size >= MAX_SERIES && !series.has(last.key);
      if (isFull) this.#onOverflow(name);
      const { labels, key } = isFull ? this.#toLabels(OVERFLOW) : last;
      const totals = series.getOrInsertComputed(key, () => ({
        labels,
        count: 0,
        value: 0,
        trend: kind.type === 'trend' ? new TrendBuckets() : undefined,
      }));
      // Prometheus has times in seconds.
      const value = kind.contains === 'time' ? given / 1_000 : given;
      totals.count++;
      totals.trend?.add(value);
      totals.value = kind.type === 'gauge' ? value : totals.value + (kind.type === 'rate' ? Number(value !== 0) : value);
    }
  }

  list(): WrittenSeries[] {
    return [...this.#metrics].flatMap(([metric, { kind, series }]) =>
      [...series.values()].flatMap((totals) =>
        this.#listValues(kind, totals).map(([suffix, value]) => ({
          labels: { ...totals.labels, __name__: toName(`k6_${metric}${suffix}`) },
          value,
        })),
      ),
    );
  }

  #listValues({ type, contains }: MetricKind, { count, value, trend }: SeriesTotals): [suffix: string, WrittenSeries['value']][] {
    if (trend === undefined) return [type === 'rate' ? ['_rate', value / count] : [type === 'counter' ? '_total' : '', value]];
    if (this.#naming.usesNativeHistograms) return [[UNIT_SUFFIXES[contains], trend]];
    return this.#naming.trendStats.map((stat) => [`_${stat.replaceAll(/[().]/g, '')}`, computeStat(trend, stat)]);
  }

  /** Prometheus takes a label without a value for none, so tags that differ only in that are one series. */
  #toLabels(tags: Point[3]): { readonly labels: Labels; readonly key: string } {
    const named = Object.entries({ ...this.#naming.labels, ...tags }).filter(([, text]) => text !== '');
    const pairs = named.map(([name, text]) => [toName(name), text] as const).sort(([a], [b]) => (a < b ? -1 : 1));
    const labels = Object.fromEntries(pairs);
    return { labels, key: JSON.stringify(labels) };
  }
}

function computeStat(trend: TrendBuckets, stat: string): number {
  if (stat === 'count' || stat === 'sum' || stat === 'min' || stat === 'max') return trend[stat];
  if (stat === 'avg') return trend.sum / trend.count;
  return trend.quantile(stat === 'med' ? 0.5 : Number(stat.slice('p('.length, -1)) / 100);
}

/** Replaces the characters that Prometheus 2 refuses in the name of a metric or a label. */
function toName(text: string): string {
  return text.replaceAll(/\W/g, '_').replace(/^(?=\d|$)/, '_');
}
