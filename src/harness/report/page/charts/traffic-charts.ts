// Data for the charts of users and of bytes over time.

import { sum } from '../../../../runtime/sum.ts';
import type { ScenarioResult, Second } from '../../../result/schema.ts';
import type { ChartData } from '../client/chart-data.ts';
import { type Point, rate } from './scenario-charts.ts';
import { seriesStyle } from './shades.ts';
import { labelLoad } from '../../text/load-labels.ts';

/** Returns the chart of active users, with a line for each load if there are several. Empty if no user was seen. */
export function userCharts({ users = [], routes }: ScenarioResult, points: readonly Point[], group: number): ChartData[] {
  const peaks = (all: typeof users): number[] =>
    points.map(({ seconds }) => Math.max(...seconds.map((second) => sum(all, ({ counts }) => valueAt(counts, second)))));
  const total = peaks(users);
  if (points.length < 2 || !total.some(Boolean)) return [];
  const ofLoads = users.map((each, number) => ({
    label: labelLoad(each.load, { routes }),
    ...seriesStyle(number + 1),
    values: peaks([each]),
  }));
  const series = [{ label: 'active', colour: 'a', style: 'area', values: total } as const, ...(users.length > 1 ? ofLoads : [])];
  return [
    {
      title: 'Concurrency',
      x: 'time',
      unit: 'count',
      scale: 'linear',
      height: 100,
      group,
      at: points.map(({ at }) => at),
      series,
    },
  ];
}

/** Returns the chart of bytes a second in both directions. Empty if none were counted. */
export function byteCharts({ network = [] }: ScenarioResult, points: readonly Point[], group: number): ChartData[] {
  const series = (['received', 'sent'] as const).map((label, number) => ({
    label,
    ...seriesStyle(number),
    values: points.map((point) => rate(point, (second) => sum(network, (each) => valueAt(each.bytesBySecond?.[label], second)))),
  }));
  if (points.length < 2 || !series.some(({ values }) => values.some(Boolean))) return [];
  return [
    { title: 'Transfer', x: 'time', unit: 'bytes', scale: 'linear', height: 150, group, at: points.map(({ at }) => at), series },
  ];
}

function valueAt(bySecond: readonly number[] | undefined, { atMs }: Second): number {
  return bySecond?.[atMs / 1_000] ?? 0;
}
