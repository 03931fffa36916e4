// Converts Prometheus's histograms, whose buckets are cumulative, to those of OTLP, whose buckets lie between two bounds.

import type { Family } from '../metrics/exposition.ts';
import { numberOf } from '../metrics/sample-line.ts';

interface TraceExemplar {
  readonly traceId: string;
  readonly value: number;
  /** Milliseconds since the Unix epoch. OpenMetrics lets a member leave the time out. */
  readonly atMs: number | undefined;
}

export interface HistogramPoint {
  readonly labels: string;
  readonly count: number;
  readonly sum: number | undefined;
  readonly bounds: readonly number[];
  /** The list has one more entry than `bounds`, for the values above all of them. */
  readonly counts: readonly number[];
  /** Prometheus expects them in the order of their buckets. */
  readonly exemplars: readonly TraceExemplar[];
}

const BOUND = /(^|,)le="([^"]*)"(?=,|$)/;
const EXEMPLAR = /\btrace_?id="([\da-f]{32})".*\}\s+(\S+)(?:\s+([\d.e+]+))?$/i;

export function toHistogramPoints({ name, samples }: Family): HistogramPoint[] {
  const bySeries = Map.groupBy(samples, ({ labels }) => labels.replace(BOUND, '').replace(/^,/, ''));
  return [...bySeries].flatMap(([labels, own]) => {
    const buckets = own
      .filter((sample) => sample.name === `${name}_bucket`)
      .map((sample) => ({ sample, bound: numberOf(BOUND.exec(sample.labels)?.[2] ?? 'NaN'), below: numberOf(sample.value) }))
      .filter(({ bound }) => !Number.isNaN(bound))
      .sort((a, b) => a.bound - b.bound);
    const valueOf = (suffix: string): number | undefined => {
      const sample = own.find((each) => each.name === `${name}${suffix}`);
      return sample && numberOf(sample.value);
    };
    const count = buckets.find(({ bound }) => bound === Infinity)?.below ?? valueOf('_count');
    if (count === undefined) return [];
    const finite = buckets.filter(({ bound }) => bound < Infinity);
    const counts = [...finite.map(({ below }) => below), count].map((below, at) =>
      Math.max(0, below - (finite[at - 1]?.below ?? 0)),
    );
    const exemplars = buckets.flatMap(({ sample }) => parseExemplar(sample.exemplar) ?? []);
    return { labels, count, sum: valueOf('_sum'), bounds: finite.map(({ bound }) => bound), counts, exemplars };
  });
}

function parseExemplar(text: string | undefined): TraceExemplar | undefined {
  const [, traceId, value = '', seconds] = EXEMPLAR.exec(text ?? '') ?? [];
  if (traceId === undefined) return undefined;
  return { traceId, value: numberOf(value), atMs: seconds === undefined ? undefined : Number(seconds) * 1_000 };
}
