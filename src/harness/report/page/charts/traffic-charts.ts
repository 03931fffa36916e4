// Data for the charts of users and of bytes over time.

import { sum } from '../../../../runtime/sum.ts';
import type { ScenarioResult, Second } from '../../../result/schema.ts';
import type { ChartData } from '../client/chart-data.ts';
import { type Point, rate } from './scenario-charts.ts';
import { listDrawnOperations } from './operation-charts.ts';
import { seriesStyle } from './shades.ts';
import { labelLoad } from '../../text/load-labels.ts';

/** Returns the chart of active users, with a line for each load if there are several. Empty if no user was seen. */
export function userCharts(scenario: ScenarioResult, points: readonly Point[], group: number): ChartData[] {
  const { users = [], routes } = scenario;
  const peaks = (all: typeof users): number[] =>
    points.map(({ seconds }) => Math.max(...seconds.map((second) => sum(all, ({ counts }) => valueAt(counts, second)))));
  const total = peaks(users);
  if (points.length < 2 || !total.some(Boolean)) return [];
  // A load with one operation, such as a route, keeps the colour of that operation. Other loads get unused colours.
  const loadOfLines = listDrawnOperations(scenario).map(({ load }) => load);
  const findLine = (load: string): number | undefined =>
    loadOfLines.filter((each) => each === load).length === 1 ? loadOfLines.indexOf(load) : undefined;
  const ofLoads = users.map((each, number) => ({
    label: labelLoad(each.load, { routes }),
    ...seriesStyle(findLine(each.load) ?? loadOfLines.length + number),
    values: peaks([each]),
  }));
  const active = { label: 'active', colour: 'a', style: 'area', values: total } as const;
  const series = users.length > 1 ? [{ ...active, colour: 'max' } as const, ...ofLoads] : [active];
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
