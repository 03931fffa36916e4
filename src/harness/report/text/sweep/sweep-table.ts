// The table of one figure of a sweep: a row for each variant.

import { formatLatency, formatRate, formatShare } from '../../../../runtime/numbers.ts';
import type { Sweep, SweepRow, SweepStep, SweepTable, VariantProblem } from '../../../result/documents/sweep.ts';
import { trendValueText } from '../comparison/trend-format.ts';
import { describeBreach, describeResource } from '../figures/max-rate.ts';
import { type Column, type MarkedCell, numberColumn, type Row, type Table, textColumn, unnamedColumn } from '../layout/block.ts';
import { type Phrase, quote, quoteLink } from '../layout/phrase.ts';

interface SweepColumn {
  readonly column: Column;
  /** Returns undefined if the row has nothing to show. A column without any cell is left out. */
  readonly cell: (row: SweepRow) => Phrase | MarkedCell | undefined;
}

const FIGURE_HEADS: Readonly<Record<SweepTable['measure'], string>> = {
  time: 'time',
  reported: 'value',
  mean: 'mean',
  throughput: 'throughput',
  'highest rate': 'highest rate',
};

const PROBLEM_CELLS: Readonly<Record<VariantProblem['kind'], MarkedCell>> = {
  violation: { text: 'wrong result', tone: 'bad', emoji: '❌' },
  error: { text: 'error', tone: 'bad', emoji: '❌' },
  thresholds: { text: 'thresholds', tone: 'bad', emoji: '❌' },
  undecided: { text: 'undecided', tone: 'doubtful', emoji: '❔' },
};

/** The width of a table without its names and the figures of its load, and that of each such figure. */
const BASIC_WIDTH = 66;
const FIGURE_WIDTH = 11;

export function sweepTable(table: SweepTable, sweep: Sweep): Table {
  const shown = listColumns(table, sweep).filter(({ cell }) => table.rows.some((row) => cell(row) !== undefined));
  const rows = table.rows.map((row): Row => ({
    cells: shown.map(({ column, cell }) => cell(row) ?? (column.align === 'right' ? '–' : '')),
    note: { name: nameVariant(sweep, row.variant), text: describeRow(row) },
  }));
  return { kind: 'table', keepsNames: true, columns: shown.map(({ column }) => column), rows };
}

export function nameVariant({ variants }: Pick<Sweep, 'variants'>, variant: number): string {
  return variants[variant]?.name ?? '';
}

export function factorText(factor: number): string {
  return trendValueText('factor', factor);
}

/** Returns a text such as 'x3.9 to x4.2', or undefined if the rounds do not bound the factor. */
export function intervalText({ interval }: Pick<SweepStep, 'interval'>): string | undefined {
  return interval?.map(factorText).join(' to ');
}

function listColumns(table: SweepTable, sweep: Sweep): SweepColumn[] {
  const isSearch = table.measure === 'highest rate';
  const nameWidth = Math.max(...sweep.variants.map(({ name }) => name.length));
  // A narrow terminal has room only for the figures of the first ranks.
  const figureOfLoad = (
    head: string,
    rank: number,
    text: (load: NonNullable<SweepRow['load']>) => string | undefined,
  ): SweepColumn => ({
    column: { ...numberColumn(head), minScreenWidth: BASIC_WIDTH + nameWidth + rank * FIGURE_WIDTH },
    cell: ({ load }) => load && text(load),
  });
  const hasFailures = table.rows.some(({ load }) => load !== undefined && load.failedShare > 0);
  const hasRateColumn = table.measure === 'mean';
  return [
    { column: textColumn('variant'), cell: (row) => nameCell(row, sweep) },
    { column: numberColumn(FIGURE_HEADS[table.measure]), cell: (row) => valueCell(row, table) },
    { column: numberColumn('factor'), cell: ({ factor }) => (factor === undefined ? undefined : factorText(factor)) },
    { column: numberColumn(isSearch ? 'range' : '95 % interval'), cell: intervalText },
    figureOfLoad('p50', 2, ({ p50 }) => (p50 === undefined ? undefined : formatLatency(p50))),
    figureOfLoad('p95', 1, ({ p95 }) => (p95 === undefined ? undefined : formatLatency(p95))),
    figureOfLoad('per second', 3, ({ okPerSecond }) => (hasRateColumn ? formatRate(okPerSecond) : undefined)),
    { column: numberColumn('failed'), cell: ({ load }) => (hasFailures ? load && formatShare(load.failedShare) : undefined) },
    { column: unnamedColumn('outcome'), cell: (row) => outcomeCell(row, table, sweep) },
  ];
}

function nameCell({ variant, report }: SweepRow, sweep: Sweep): Phrase {
  const name = nameVariant(sweep, variant);
  return report === undefined ? quote(name) : quoteLink(name, `./${report}`);
}

function valueCell({ value, limit }: SweepRow, { unit, name }: SweepTable): MarkedCell | undefined {
  if (value === undefined) return undefined;
  const text = unit === 'ms' ? formatLatency(value) : trendValueText(unit, value, name);
  return { text: limit?.isAtLeast === true ? `at least ${text}` : text, value };
}

function outcomeCell(row: SweepRow, { ranking, steps, better }: SweepTable, { settings }: Sweep): MarkedCell | undefined {
  if (row.problem !== undefined) return PROBLEM_CELLS[row.problem.kind];
  if (row.value === undefined) return { text: 'not measured', tone: 'faint' };
  if (!row.isRanked && row.load !== undefined) return { text: 'many failures', tone: 'bad', emoji: '❌' };
  const commits = settings.findIndex(({ kind }) => kind === 'commit');
  if (commits < 0) return ranking.kind === 'best' && ranking.variant === row.variant ? { text: 'best', tone: 'good' } : undefined;
  const step = steps.find(({ setting, to }) => setting === commits && to === row.variant);
  if (step === undefined) return undefined;
  return step.factor > 1 === (better === 'higher') ? { text: 'better', tone: 'good' } : { text: 'worse', tone: 'bad' };
}

function describeRow({ problem, limit }: SweepRow): string | undefined {
  if (problem !== undefined) return problem.reason;
  if (limit === undefined) return undefined;
  const ending = limit.endedBy === undefined ? [] : [`above that rate, ${describeBreach(limit.endedBy)}`];
  return [...ending, `limit: ${describeResource(limit.resource)}`].join('; ');
}
