// The columns of the tables of requests, routes and phases.

import { meanResponseBytes } from '../../../compare/figures/request-rows.ts';
import { type Column, type MarkedCell, type Table, asMarkedCell, numberColumn, textColumn } from '../layout/block.ts';
import type { RouteRow } from './route-rows.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { countStatuses, statusText } from './statuses.ts';
import { formatBytes, formatCount, formatLatency, formatRate, formatShare } from '../../../../runtime/numbers.ts';
import { listSurveyColumns } from '../blocks/survey.ts';
import { percentileText } from './headline.ts';
import { plainText, quote } from '../layout/phrase.ts';
import { rateHead } from './figure-row.ts';

export interface FigureColumn extends Column {
  readonly cell: (row: RouteRow) => MarkedCell;
}

export function figureTable(title: string, columns: readonly FigureColumn[], rows: readonly RouteRow[]): Table {
  return {
    kind: 'table',
    indent: 4,
    columns: [{ ...textColumn(title), pageHead: 'name' }, ...columns],
    rows: rows.map((row) => ({
      group: row.kind,
      cells: [{ text: quote(row.label), value: row.label }, ...columns.map(({ cell }) => cell(row))],
    })),
  };
}

/** Returns the columns for the terminal and Markdown. A k6 script may have chosen the times. */
export function briefColumns(rate: string, rows: readonly RouteRow[]): FigureColumn[] {
  const chosen = Object.keys(rows.find((row) => row.chosen)?.chosen ?? {})
    .filter((name) => name !== 'count')
    .map((name) => valueColumn(name, (row) => row.chosen?.[name], formatLatency));
  const columns = [...countColumns(rate, rows), ...(chosen.length > 0 ? chosen : timeColumns())];
  if (rows.every(({ dropped }) => dropped === 0)) return columns;
  // On a narrow screen, the column `dropped` takes the room of the maximum.
  return columns.map((column) => (column.head === 'max' ? { ...column, minScreenWidth: 79 } : column));
}

/** Returns all columns but the survey's, which take the place of the mean and the size. */
export function wholeColumns(scenario: ScenarioResult, rows: readonly RouteRow[]): FigureColumn[] {
  const { survey, network = [] } = scenario;
  if (survey?.suite !== undefined) return [valueColumn('sent', ({ surveyed }) => surveyed?.sent ?? 0, formatCount)];
  const hasRoom = survey === undefined || listSurveyColumns(survey).length === 0;
  const size = (row: RouteRow): number | undefined => (row.kind === 'request' ? meanResponseBytes(row, scenario) : undefined);
  return [
    ...countColumns(rateHead(scenario), rows),
    ...(hasRoom && rows.some(({ mean }) => mean !== undefined) ? [valueColumn('mean', ({ mean }) => mean, formatLatency)] : []),
    ...timeColumns(),
    ...(hasRoom && rows.some(size)
      ? [valueColumn('size', size, (bytes) => (bytes === undefined ? '' : formatBytes(bytes)))]
      : []),
    ...(network.some(({ statuses }) => statuses !== undefined) ? [statusColumn(scenario)] : []),
  ];
}

/** Whether a figure of the table has a mark, such as '≥', which then needs a legend. */
export function hasMark({ rows }: Table, mark: string): boolean {
  return rows.some(({ cells }) => cells.slice(1).some((cell) => plainText(asMarkedCell(cell).text).includes(mark)));
}

function valueColumn<Value extends number | undefined>(
  head: string,
  read: (row: RouteRow) => Value,
  format: (value: Value) => string,
): FigureColumn {
  const cell = (row: RouteRow): MarkedCell => {
    const value = read(row);
    return { text: format(value), value };
  };
  return { ...numberColumn(head), cell };
}

function countColumns(rate: string, rows: readonly RouteRow[]): FigureColumn[] {
  return [
    valueColumn('count', ({ ended }) => ended, formatCount),
    valueColumn(rate, ({ perSecond }) => perSecond, formatRate),
    { ...numberColumn('failed'), cell: failureCell },
    ...(rows.some(({ dropped }) => dropped > 0) ? [valueColumn('dropped', ({ dropped }) => dropped, formatCount)] : []),
  ];
}

function failureCell({ failed, ended }: RouteRow): MarkedCell {
  if (ended === 0) return { text: '–' };
  const share = { text: formatShare(failed / ended), value: failed / ended };
  return failed === 0 ? share : { ...share, tone: 'bad', aside: `${formatCount(failed)} ·` };
}

function timeColumns(): FigureColumn[] {
  const percentiles = (['p50', 'p95', 'p99'] as const).map((name): FigureColumn => ({
    ...numberColumn(name),
    cell: (row) => ({ text: percentileText(row, name), value: row[name] ?? row.max }),
  }));
  return [...percentiles, valueColumn('max', ({ max }) => max, formatLatency)];
}

function statusColumn({ network = [] }: ScenarioResult): FigureColumn {
  const cell = ({ kind, load, name }: RouteRow): MarkedCell => {
    if (kind === 'iteration' || kind === 'step') return { text: '' };
    const own = network
      .flatMap((each) => ((load ?? each.load) === each.load ? (each.statuses ?? []) : []))
      .filter((each) => (name ?? each.name) === each.name);
    const badges = countStatuses(own).map(({ status, ok, failed }) => ({
      name: statusText(status),
      count: ok + failed,
      isBad: failed > 0,
    }));
    return { text: '', badges };
  };
  return { ...textColumn('statuses'), cell };
}
