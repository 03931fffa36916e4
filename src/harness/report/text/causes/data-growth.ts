// Describes how the cost of each route grows with the data.

import { formatCount, plural, namesInShort } from '../../../../runtime/numbers.ts';
import { type DataGrowth, findSeries, type GrowthSeries, isGrowing } from '../../../result/parts/data-growth.ts';
import { type MarkedCell, type Table, textColumn } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { RANK } from '../layout/fit-screen.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { nameShape } from '../../../result/growth-words.ts';

const QUANTITIES = ['queries', 'rows', 'response bytes', 'CPU time'] as const;

export function describeSizes({ source, sizes, missedSize }: DataGrowth): string {
  const meaning =
    source === 'writes' ? "how often the load's writes were sent" : 'the number that was passed to the command of --grow-with';
  const missed =
    missedSize === undefined ? '' : ` The time ran out before size ${formatCount(missedSize)}; --grow-for allows more.`;
  return `Measured at ${plural(sizes.length, 'size')} from ${formatCount(sizes[0] ?? 0)} to ${formatCount(sizes.at(-1) ?? 0)}. The size is ${meaning}.${missed}`;
}

/** Returns the routes that grow first, and those whose growth is not known last. */
export function rankByGrowth(growth: DataGrowth | undefined): DataGrowth['routes'] {
  return (growth?.routes ?? []).toSorted(
    (a, b) => b.series.filter(isGrowing).length - a.series.filter(isGrowing).length || Number('open' in a) - Number('open' in b),
  );
}

export function growthTable(growth: DataGrowth | undefined): Table {
  const toCell = (series: GrowthSeries | undefined): MarkedCell => ({
    text: series === undefined ? '–' : nameShape(series.shape),
    tone: series !== undefined && isGrowing(series) ? 'doubtful' : undefined,
  });
  return {
    kind: 'table',
    indent: 4,
    isNamed: true,
    columns: ['growth with the data', ...QUANTITIES].map(textColumn),
    rows: (growth?.sizes.length === 1 ? [] : rankByGrowth(growth)).map((route) => ({
      cells: [quote(route.name), ...QUANTITIES.map((quantity) => toCell(findSeries(route, quantity)))],
      note: { name: route.name, text: route.open },
    })),
    nameRows: namesInShort,
    caption: growth === undefined ? '' : describeSizes(growth),
    shortening: { rank: RANK.figure, fixedRows: 1, keep: 5, more: (count) => `and ${plural(count, 'more route')} on the page` },
  };
}

/** Warns that routes were measured without data. @param empty the routes that returned empty lists */
export function describeEmptyLists(empty: readonly string[]): string[] {
  if (empty.length === 0) return [];
  return [
    `${plural(empty.length, 'route')} returned an empty list, so the cost per item was not measured: ${namesInShort(empty)}. Add --grow to measure with more data.`,
  ];
}

export function warnOfEmptyLists({ survey, dataGrowth }: ScenarioResult): string[] {
  return describeEmptyLists(
    dataGrowth === undefined ? (survey?.routes.flatMap(({ name, emptyList }) => (emptyList ? name : [])) ?? []) : [],
  );
}
