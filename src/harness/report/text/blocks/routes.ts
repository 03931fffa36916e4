// The one table of routes: each route's times under load, beside its cost alone.

import { formatCount, plural, namesInShort } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { SurveyResult } from '../../../result/parts/survey.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { failsAlikeUnderLoad } from '../../../result/survey-failures.ts';
import { explainOrder, isFailing, type RouteRow } from '../figures/route-rows.ts';
import { asMarkedCell, type Column, numberColumn, type Table, type Row } from '../layout/block.ts';
import { plainText } from '../layout/phrase.ts';
import { listSurveyColumns, MAX_REMARKS, remarkOnRoute } from './survey.ts';

/** The columns that a narrow terminal leaves out, in this order. */
const OPTIONAL_HEADS = ['response', 'rows', 'p99', 'CPU', 'max', 'req/s', 'p95'];
/** Columns give way until names of this length fit. */
const MAX_NAME_WIDTH = 44;
const COLUMN_GAP = 2;

/** Adds the survey's figures after the last figure of a table that has one line for each of `rows`. */
export function addSurveyColumns(table: Table, rows: readonly RouteRow[], scenario: ScenarioResult): Table {
  const { survey } = scenario;
  if (survey === undefined) return table;
  const added = listSurveyColumns(survey);
  const remarks = rows.map(({ surveyed }) =>
    surveyed && !failsAlikeUnderLoad(surveyed, scenario) ? remarkOnRoute(surveyed) : undefined,
  );
  const shown = [...new Set(remarks)].filter((text) => text !== undefined).slice(0, MAX_REMARKS);
  const position = table.columns.findLastIndex(({ align }) => align === 'right') + 1;
  const toCells = ({ kind, surveyed }: RouteRow): Row['cells'] => {
    const figures = surveyed?.figures;
    if (figures === undefined) return added.map(() => (kind === 'request' ? '–' : ''));
    return added.map(({ format, value }) => ({ text: format(figures), value: value(figures) }));
  };
  const whole: Table = {
    ...table,
    columns: table.columns.toSpliced(position, 0, ...added.map(({ head }) => numberColumn(nameSurveyColumn(head)))),
    rows: rows.map((row, at) => ({
      ...table.rows[at],
      cells: (table.rows[at]?.cells ?? []).toSpliced(position, 0, ...toCells(row)),
      note: { name: row.label, text: shown.includes(remarks[at] ?? '') ? `in the survey, ${remarks[at]}` : undefined },
    })),
    nameRows: namesInShort,
    caption: `${explainSurveyColumns(survey)} ${explainOrder(rows)}`.trim(),
  };
  return { ...whole, columns: fitColumns(whole) };
}

/** Beside the times under load, the survey's time needs a heading that tells them apart. */
function nameSurveyColumn(head: string): string {
  return head === 'time' ? 'alone' : head;
}

export function explainSurveyColumns(survey: SurveyResult): string {
  const heads = listSurveyColumns(survey).map(({ head }) => head);
  if (heads.length === 0) return '';
  const repeats = heads.includes('repeats') ? " 'repeats' is how often it makes its most frequent query or call." : '';
  if (survey.suite !== undefined) return `The routes are sorted by the request with the most queries and calls.${repeats}`;
  return `'alone' is the time of one request without other load. Later columns describe that request.${repeats}`;
}

/** Describes the last `count` rows, for which the screen has no room. */
export function describeHiddenRows(rows: readonly RouteRow[], count: number): string {
  const routes = rows.slice(-count).filter(({ kind }) => kind === 'request');
  const failing = routes.filter(isFailing).length;
  if (routes.length === 0) return `and ${plural(count, 'more row')} on the page`;
  return `and ${plural(routes.length, 'more route')} on the page${failing > 0 ? `, ${formatCount(failing)} of them with failures` : ''}`;
}

function fitColumns({ columns, rows, indent = 0 }: Table): Column[] {
  const [nameWidth = 0, ...widths] = columns.map(({ head }, at) =>
    rows.reduce((width, { cells }) => Math.max(width, plainText(asMarkedCell(cells[at] ?? '').text).length), head.length),
  );
  const ranks = columns.slice(1).map(({ head }) => (OPTIONAL_HEADS.includes(head) ? OPTIONAL_HEADS.indexOf(head) : Infinity));
  return columns.map((column) => {
    const rank = OPTIONAL_HEADS.indexOf(column.head);
    const kept = widths.filter((_, at) => (ranks[at] ?? 0) >= rank);
    const minScreenWidth = indent + Math.min(nameWidth, MAX_NAME_WIDTH) + sum(kept) + COLUMN_GAP * kept.length;
    return rank < 0 ? column : { ...column, minScreenWidth };
  });
}
