// Shows how each route's cost grows with the data: the measured points, and a small chart of each series.

import { formatCount } from '../../../../runtime/numbers.ts';
import { type DataGrowth, type GrowthSeries, isGrowing } from '../../../result/parts/data-growth.ts';
import { describeSizes, rankByGrowth } from '../../text/causes/data-growth.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns, type Row } from '../html/tables.ts';
import { formatGrowthValue, nameSeries, nameShape } from '../../../result/growth-words.ts';

const [WIDTH, HEIGHT, MARGIN] = [120, 28, 3];

export function growthPart(growth: DataGrowth | undefined): Part {
  if (growth === undefined || growth.routes.length === 0) return undefined;
  const { sizes } = growth;
  const columns = [
    ...['route', 'for one request', 'growth', 'chart'].map((head) => ({ head })),
    ...numberColumns(sizes.map(formatCount), 'size of the data'),
  ];
  const rows = rankByGrowth(growth).flatMap(({ name, series, open }): Row[] =>
    series.map((each, at) => ({
      ...(at === 0 && { mood: 'first' }),
      cells: [
        at === 0
          ? [name, open !== undefined && markup`<br><span class="note">${open}</span>`]
          : markup`<span class="unseen">${name}</span>`,
        nameSeries(each),
        isGrowing(each) ? markup`<strong class="doubtful">${nameShape(each.shape)}</strong>` : nameShape(each.shape),
        drawSeries(sizes, each),
        ...sizes.map((_, index) => (each.values[index] === undefined ? '–' : formatGrowthValue(each, each.values[index]))),
      ],
    })),
  );
  return markup`<section class="part"><h3>Growth with the data</h3>${dataTable('Growth with the data', columns, rows)}
<p class="note">${describeSizes(growth)} Both axes of a chart are linear and begin at 0. Nothing is known about larger sizes.</p></section>`;
}

function drawSeries(sizes: readonly number[], { values }: GrowthSeries): Markup {
  const points = values.map((value, at) => ({
    x: Math.round(MARGIN + ((WIDTH - 2 * MARGIN) * (sizes[at] ?? 0)) / Math.max(...sizes)),
    y: Math.round(HEIGHT - MARGIN - ((HEIGHT - 2 * MARGIN) * value) / (Math.max(...values) || 1)),
  }));
  return markup`<svg class="growth" width="${WIDTH}" height="${HEIGHT}" aria-hidden="true"><polyline points="${points.map(({ x, y }) => `${x},${y}`).join(' ')}"/>${points.map(({ x, y }) => markup`<circle cx="${x}" cy="${y}" r="2"/>`)}</svg>`;
}
