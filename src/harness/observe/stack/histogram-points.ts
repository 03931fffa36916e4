// Converts Prometheus's histograms, whose buckets are cumulative, to those of OTLP, whose buckets lie between two bounds.

import { type Family, MAX_SAMPLES } from '../metrics/exposition.ts';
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

/** A sample's labels, split into those of its histogram and the bound of its bucket. The bound is NaN if it has none. */
interface SplitLabels {
  readonly labels: string;
  readonly bound: number;
}

interface Bucket {
  readonly bound: number;
  readonly below: number;
  readonly exemplar: string | undefined;
}

/** The samples of one histogram. */
interface Gathered {
  readonly buckets: Bucket[];
  count?: number;
  sum?: number;
}

/** Caches split labels. Buckets are most of a push, and have the same labels every second. */
const splits = new Map<string, SplitLabels>();

export function toHistogramPoints(family: Family): HistogramPoint[] {
  const points: HistogramPoint[] = [];
  for (const [labels, { buckets, count: ownCount, sum }] of gather(family)) {
    buckets.sort((a, b) => a.bound - b.bound);
    const count = buckets.find(({ bound }) => bound === Infinity)?.below ?? ownCount;
    if (count === undefined) continue;
    const bounds: number[] = [];
    const counts: number[] = [];
    const exemplars: TraceExemplar[] = [];
    let before = 0;
    for (const { bound, below, exemplar } of buckets) {
      if (exemplar !== undefined) exemplars.push(...parseExemplar(exemplar));
      if (bound === Infinity) continue;
      bounds.push(bound);
      counts.push(Math.max(0, below - before));
      before = below;
    }
    counts.push(Math.max(0, count - before));
    points.push({ labels, count, sum, bounds, counts, exemplars });
  }
  return points;
}

function gather({ name: family, samples }: Family): Map<string, Gathered> {
  const all = new Map<string, Gathered>();
  for (const { name, labels: text, value, exemplar } of samples) {
    const { labels, bound } = splitLabels(text);
    const own = all.getOrInsert(labels, { buckets: [] });
    if (!Number.isNaN(bound) && name.endsWith('_bucket')) own.buckets.push({ bound, below: numberOf(value), exemplar });
    else if (name === `${family}_count`) own.count ??= numberOf(value);
    else if (name === `${family}_sum`) own.sum ??= numberOf(value);
  }
  return all;
}

function splitLabels(text: string): SplitLabels {
  let split = splits.get(text);
  if (split !== undefined) return split;
  split = { labels: text.replace(BOUND, '').replace(/^,/, ''), bound: numberOf(BOUND.exec(text)?.[2] ?? 'NaN') };
  if (splits.size >= MAX_SAMPLES) splits.clear();
  splits.set(text, split);
  return split;
}

function parseExemplar(text: string): TraceExemplar[] {
  const [, traceId, value = '', seconds] = EXEMPLAR.exec(text) ?? [];
  if (traceId === undefined) return [];
  return [{ traceId, value: numberOf(value), atMs: seconds === undefined ? undefined : Number(seconds) * 1_000 }];
}
