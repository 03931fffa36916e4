// Creates the table of a chart's numbers on demand, because it may be long.

import { formatCount } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { ChartData, HeatMap } from './chart-data.ts';
import { columnOf } from './heat-map.ts';
import { positionText, rangeText, valueText } from './values.ts';

const HEADS: Record<ChartData['x'], string> = {
  time: 'at',
  rarity: 'percentile',
  duration: 'response time',
  rate: 'rate',
  result: 'result',
  setting: 'value',
};

export function chartTable(chart: ChartData): HTMLElement {
  return tableOf(
    chart.title,
    [HEADS[chart.x], ...chart.series.map(({ label }) => label)],
    chart.at.map((x, at) => [positionText(chart, x), ...chart.series.map(({ values }) => valueText(chart, values[at]))]),
  );
}

export function heatMapTable(map: HeatMap): HTMLElement {
  return tableOf(
    map.title,
    ['at', `${map.noun}s`, 'shortest', 'most often', 'longest'],
    map.at.map((x, at) => {
      const { count, shortest, mostOften, longest } = spreadOf(map, at);
      return [
        positionText({ x: 'time' }, x),
        formatCount(count),
        ...[shortest, mostOften, longest].map((row) => (row === undefined ? '–' : rangeText(row))),
      ];
    }),
  );
}

/** Returns the operation count of a heat map column, and its fastest, slowest and most frequent buckets, if any. */
export function spreadOf(map: HeatMap, at: number) {
  const counts = [...columnOf(map, at).counts];
  const rows = [...counts.keys()].filter((row) => counts[row] !== 0);
  const most = Math.max(...counts);
  return {
    count: sum(counts),
    shortest: rows[0],
    longest: rows.at(-1),
    mostOften: rows.find((row) => counts[row] === most),
  };
}

function tableOf(title: string, heads: readonly string[], rows: readonly (readonly string[])[]): HTMLElement {
  const table = document.createElement('table');
  table.createCaption().textContent = title;
  const heading = (scope: string, textContent: string) => Object.assign(document.createElement('th'), { scope, textContent });
  const head = table.createTHead().insertRow();
  for (const [at, label] of heads.entries())
    head.append(Object.assign(heading('col', label), { className: at === 0 ? 't' : 'n' }));
  const body = table.createTBody();
  for (const [first = '', ...values] of rows) {
    const row = body.insertRow();
    row.append(heading('row', first));
    for (const value of values) row.insertCell().textContent = value;
  }
  return table;
}
