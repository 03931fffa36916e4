// The figures of a run's sized benchmarks.

import { formatCount } from '../../../../runtime/numbers.ts';
import { listSizedFigures, type SizedFigure, withoutNoise } from '../../../result/parts/sized-benchmarks.ts';
import type { Run } from '../../../result/schema.ts';
import { trendValueText } from '../comparison/trend-format.ts';
import { numberColumn, paragraph, type Section, section, type Table, textColumn } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';

const LEGEND =
  'All figures are at the limit. CPU time and leak are for one operation, and growth is the CPU time beside that at the small size. – is too small to measure.';

export function sizedSection(run: Run): Section {
  const table = sizedTable(run);
  return section('at their limits', table.rows.length === 0 ? [] : [table, paragraph(LEGEND, { tone: 'faint' })], {
    titleIn: 'rule',
  });
}

export function sizedTable({ microbenchmarks }: Run): Table {
  const measured = microbenchmarks.flatMap(({ id, sized }) => (sized === undefined ? [] : { id, sized }));
  const names = measured.slice(0, 1).flatMap(({ sized }) => listSizedFigures(sized).map(({ name }) => name));
  const rows = measured.map(({ id, sized }) => ({
    cells: [quote(id), formatCount(sized.sizes[1]), ...listSizedFigures(sized).map(formatFigure)],
  }));
  return { kind: 'table', indent: 4, columns: [textColumn('benchmark'), ...['limit', ...names].map(numberColumn)], rows };
}

/** Names the highest growth, leak and stall in one sentence. Empty without sized benchmarks. */
export function summariseSized({ microbenchmarks }: Run): string {
  const figures = microbenchmarks.flatMap(({ id, sized }) =>
    sized ? listSizedFigures(sized).map((each) => ({ id, ...each })) : [],
  );
  if (figures.length === 0) return '';
  const extremes = (['growth', 'leak', 'stall'] as const).map((name) => {
    const [highest] = figures.filter((each) => each.name === name && withoutNoise(each) > 0).sort((a, b) => b.value - a.value);
    return highest === undefined ? `no ${name}` : `${name} up to ${formatFigure(highest)} (${highest.id})`;
  });
  return `${formatCount(new Set(figures.map(({ id }) => id)).size)} at their limits: ${extremes.join(', ')}`;
}

function formatFigure(figure: SizedFigure): string {
  return withoutNoise(figure) === 0 ? '–' : trendValueText(figure.unit, figure.value);
}
