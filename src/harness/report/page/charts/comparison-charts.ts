// Overlays the results of one scenario in charts of their distributions and of their values over time.

import { sum } from '../../../../runtime/sum.ts';
import { Distribution, edgeMs } from '../../../result/statistics/distribution.ts';
import { roundNumber } from '../../../result/storage/layout.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ChartPlaces } from './chart-places.ts';
import type { ChartData, ChartSeries } from '../client/chart-data.ts';
import { mergeTimes } from '../../../result/statistics/merge-times.ts';
import { markup, type Part } from '../html/markup.ts';
import { momentsOf, percentileChart, type Point, pointsEvery, rate, worst } from './scenario-charts.ts';
import { seriesStyle } from './shades.ts';

export interface Side {
  /** Name of this result in legends, such as 'base' or 'head'. */
  readonly label: string;
  /** Position of the result: 0 for the base, then 1, 2, ... for the results that are compared with it. */
  readonly number: number;
  readonly scenario: ScenarioResult;
}

const MAX_POINTS = 600;

/** Returns the line style of one result. The base result is grey, so that the results compared with it stand out. */
function sideStyle({ label, number }: Side): Omit<ChartSeries, 'values'> {
  return { label, ...(number === 0 ? { colour: 'e', style: 'dashed' } : seriesStyle(number - 1)) };
}

/** Draws several results of one scenario in shared charts. The base must be first in `sides`. */
export function overlays(sides: readonly Side[], charts: ChartPlaces): Part {
  const curves = sides.map((side) => ({ ...sideStyle(side), times: mergeTimes(side.scenario.statistics) }));
  const spread = [
    ...distributionChart(sides).map((chart) => charts.add(chart, 'share of the successes after the warm-up')),
    ...percentileChart('Response time by percentile', curves).map((chart) => charts.add(chart)),
  ];
  const courses = courseCharts(sides, charts);
  const last = sides.at(-1) as Side;
  const note = `from the start of each run${last.scenario.faults.length > 0 ? `; the faults are those of ${last.label}` : ''}`;
  return [
    spread.length > 0 && markup`<div class="card"><h3>Distribution</h3><div class="columns">${spread}</div></div>`,
    courses.length > 0 &&
      markup`<div class="card"><h3>Over time <span class="note">${note}</span></h3><div class="columns">${courses.map((chart) => charts.add(chart))}</div></div>`,
  ];
}

/**
 * Returns the chart of the response time distributions. It plots shares, because the runs may differ in length. Empty if a
 * side has no distribution.
 */
function distributionChart(sides: readonly Side[]): ChartData[] {
  const counts = sides.map(({ scenario: { timeline, phases } }) => {
    const warmUpEndMs = phases.find(({ phase }) => phase === 'warmup')?.endMs ?? 0;
    const later = timeline.filter(({ atMs }) => atMs >= warmUpEndMs);
    const all = new Distribution();
    for (const { distribution } of later.length > 0 ? later : timeline)
      if (distribution !== undefined) all.merge(Distribution.decode(distribution));
    return [...all.counts];
  });
  const filled = counts.flatMap((each) => [each.findIndex(Boolean), each.findLastIndex(Boolean)]);
  if (filled.includes(-1)) return [];
  // Add an empty bucket at each end, so that the curves come down to zero.
  const [from, to] = [Math.max(0, Math.min(...filled) - 1), Math.min((counts[0]?.length ?? 0) - 1, Math.max(...filled) + 1)];
  const buckets = Array.from({ length: to - from + 1 }, (_, at) => from + at);
  const series = sides.map((side, number): ChartSeries => {
    const own = counts[number] as number[];
    const total = sum(own);
    return { ...sideStyle(side), style: 'area', values: buckets.map((bucket) => roundNumber((own[bucket] as number) / total)) };
  });
  const at = buckets.map((bucket) => roundNumber(Math.sqrt(edgeMs(bucket) * edgeMs(bucket + 1))));
  return [{ title: 'Response times', x: 'duration', unit: 'share', scale: 'linear', height: 250, at, series }];
}

function courseCharts(sides: readonly Side[], charts: ChartPlaces): ChartData[] {
  const longestMs = Math.max(...sides.map(({ scenario }) => scenario.durationMs));
  const each = Math.max(1, Math.ceil(longestMs / 1_000 / MAX_POINTS));
  const points = sides.map(({ scenario }) => pointsEvery(scenario, each));
  const at = points.reduce((longest, own) => (own.length > longest.length ? own : longest)).map((point) => point.at);
  if (at.length < 2) return [];
  const moments = momentsOf((sides.at(-1) as Side).scenario);
  const group = charts.addGroup({ ...moments, endS: longestMs / 1_000, leaders: [] });
  const chart = (title: string, unit: 'ms' | 'per second', value: (point: Point) => number | null): ChartData[] => {
    const series = sides.map((side, number) => ({
      ...sideStyle(side),
      values: at.map((_, place) => {
        const point = points[number]?.[place];
        return point === undefined ? null : value(point);
      }),
    }));
    const scale = unit === 'ms' ? 'log' : 'linear';
    return series.some(({ values }) => values.some(Boolean))
      ? [{ title, x: 'time', unit, scale, height: 200, group, named: true, at, series }]
      : [];
  };
  // Choose the highest percentile that all results have. Lines of different percentiles would not be comparable.
  const tail = (['p99', 'p95'] as const).find((name) => points.every((own) => own.some((point) => worst(point, name) !== null)));
  return [
    ...chart('p50', 'ms', (point) => worst(point, 'p50')),
    ...chart(tail ?? 'Slowest', 'ms', (point) => worst(point, tail ?? 'max')),
    ...chart('Throughput', 'per second', (point) => rate(point, ({ ok }) => ok)),
    ...chart('Failures', 'per second', (point) => rate(point, ({ fail, info }) => fail + info)),
  ];
}
