// The table with the figures of each request, which readers can sort, and the table of failed requests.

import { formatBytes, formatCount, formatLatency, formatRate, formatShare } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { meanResponseBytes } from '../../../compare/figures/request-rows.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { type FigureRow, rateHead, subjectNoun } from '../../text/figures/figure-row.ts';
import { explainOrder, listRankedRows, listRouteRows, type RouteRow } from '../../text/figures/route-rows.ts';
import { explainSurveyColumns, nameSurveyColumn } from '../../text/blocks/routes.ts';
import { listSurveyColumns } from '../../text/blocks/survey.ts';
import { routeDetails, routeHeading } from '../calls/route-details.ts';
import type { StatementTexts } from '../calls/statement-texts.ts';
import { warmUpLegend } from '../../text/figures/figures.ts';
import { FEW_LEGEND, FEW_MARK, percentileText } from '../../text/figures/headline.ts';
import { countStatuses, statusText } from '../../text/figures/statuses.ts';
import { markup, type Part } from '../html/markup.ts';
import { type SortableColumn, sortableTable } from '../html/sortable-table.ts';
import { dataTable } from '../html/tables.ts';
import { describeSuite } from '../../text/figures/suite-sentences.ts';
import { withHangingMark } from '../html/page-renderer.ts';

export const TITLES = { request: 'Requests', iteration: 'Iterations', operation: 'Operations' } as const;

/** The order of the groups of rows. Sorting keeps each row in its group. */
const KINDS: readonly FigureRow['kind'][] = ['total', 'load', 'request', 'iteration', 'step'];

const PERCENTILES = ['p50', 'p95', 'p99'] as const;

/** A table with more routes than this gets a filter. */
const MAX_UNFILTERED = 5;
/** A browser needs seconds to lay out a thousand rows, so the others wait until the reader asks for them. */
const MAX_SHOWN_ROUTES = 100;

/** Whether the rows of the table open the details of their routes. */
function hasRouteDetails({ survey, calls }: ScenarioResult): boolean {
  return survey !== undefined || (calls !== undefined && calls.routes.length > 0 && calls.byName.length > 0);
}

export function nameRequestPart(scenario: ScenarioResult): string {
  return hasRouteDetails(scenario) ? 'Routes' : TITLES[subjectNoun(scenario)];
}

export function requestPart(scenario: ScenarioResult, statements?: StatementTexts): Part {
  const { survey } = scenario;
  const rows = hasRouteDetails(scenario) ? listRouteRows(scenario) : listRankedRows(scenario);
  if (rows.length === 0) return undefined;
  const title = nameRequestPart(scenario);
  const routes = rows.filter(({ kind }) => kind === 'request').length;
  const groups = KINDS.map((name) => ({
    name,
    rows: rows.filter(({ kind }) => kind === name),
    ...(name === 'request' && { maxShown: MAX_SHOWN_ROUTES }),
  }));
  const texts = rows.flatMap((row) => PERCENTILES.map((name) => percentileText(row, name))).join('');
  const notes = [
    survey === undefined ? '' : explainSurveyColumns(survey),
    explainOrder(rows),
    ...(survey === undefined ? [] : describeSuite(survey)),
    warmUpLegend(scenario),
    rows.some(({ kind }) => kind === 'iteration') ? 'the time of an iteration leaves out its pauses' : '',
    texts.includes(FEW_MARK) ? FEW_LEGEND : '',
    texts.includes('≥') ? '≥ is a lower bound, because dropped requests were not timed' : '',
    texts.includes('≤') ? '≤ is the slowest response, because there were too few for the percentile' : '',
  ].filter((note) => note !== '');
  return markup`<section class="${hasRouteDetails(scenario) ? 'part routes' : 'part'}"><h3>${title} <span class="note">times leave out failures; click a heading to sort the table</span></h3>
${routes > MAX_UNFILTERED && markup`<p class="filter"><input type="search" aria-label="Filter the routes" placeholder="Filter by method, path or finding"><output class="note">${routes} routes</output>${routes > MAX_SHOWN_ROUTES && markup`<label class="note"><input type="checkbox" value="${MAX_SHOWN_ROUTES}" checked> show only the first ${MAX_SHOWN_ROUTES}</label>`}</p>`}
${sortableTable(title, columnsOf(scenario, rows), groups, (row) => routeDetails(row, statements))}
${notes.length > 0 && markup`<ul class="facts footnotes">${notes.map((note) => markup`<li>${note}</li>`)}</ul>`}</section>`;
}

function columnsOf(scenario: ScenarioResult, rows: readonly RouteRow[]): SortableColumn<RouteRow>[] {
  const number = (head: string, value: (row: RouteRow) => number | undefined, cell: (row: RouteRow) => Part) =>
    ({ head, isNumber: true, value, cell }) as const;
  const time = (name: 'mean' | 'max') =>
    number(
      name,
      (row) => row[name],
      (row) => formatLatency(row[name]),
    );
  const size = (row: FigureRow) => (row.kind === 'request' ? meanResponseBytes(row, scenario) : undefined);
  const surveyed = scenario.survey === undefined ? [] : listSurveyColumns(scenario.survey);
  const ofSurvey = surveyed.map(({ head, value, format }) =>
    number(
      nameSurveyColumn(head),
      ({ surveyed: route }) => route?.figures && value(route.figures),
      ({ surveyed: route }) => route?.figures && format(route.figures),
    ),
  );
  const names: SortableColumn<RouteRow> = { head: 'name', value: ({ label }) => label, cell: routeHeading };
  const sent = (row: RouteRow): number => row.surveyed?.sent ?? 0;
  if (scenario.survey?.suite !== undefined) return [names, number('sent', sent, (row) => formatCount(sent(row))), ...ofSurvey];
  const hasStatuses = scenario.network?.some(({ statuses }) => statuses !== undefined) === true;
  return [
    names,
    number(
      'count',
      ({ ended }) => ended,
      ({ ended }) => formatCount(ended),
    ),
    number('failed', ({ failed }) => failed, failureCell),
    ...(rows.some(({ dropped }) => dropped > 0)
      ? [
          number(
            'dropped',
            ({ dropped }) => dropped,
            ({ dropped }) => formatCount(dropped),
          ),
        ]
      : []),
    number(
      rateHead(scenario),
      ({ perSecond }) => perSecond,
      ({ perSecond }) => formatRate(perSecond),
    ),
    ...(surveyed.length === 0 && rows.some(({ mean }) => mean !== undefined) ? [time('mean')] : []),
    ...PERCENTILES.map((name) =>
      number(
        name,
        (row) => row[name] ?? row.max,
        (row) => withHangingMark(percentileText(row, name)),
      ),
    ),
    time('max'),
    ...ofSurvey,
    ...(surveyed.length === 0 && rows.some(size)
      ? [number('size', size, (row) => size(row) && formatBytes(size(row) ?? 0))]
      : []),
    ...(hasStatuses ? [{ head: 'statuses', cell: (row: FigureRow) => statusCell(row, scenario) }] : []),
  ];
}

function failureCell({ failed, ended }: FigureRow): Part {
  if (failed === 0) return '0';
  return markup`<span class="note">${formatShare(failed / ended)}</span> <strong class="bad">${formatCount(failed)}</strong>`;
}

function statusCell({ kind, load, name }: FigureRow, { network = [] }: ScenarioResult): Part {
  if (kind === 'iteration' || kind === 'step') return undefined;
  const own = network
    .flatMap((each) => ((load ?? each.load) === each.load ? (each.statuses ?? []) : []))
    .filter((each) => (name ?? each.name) === each.name);
  return countStatuses(own).map(
    ({ status, ok, failed }) =>
      markup`<span class="${failed > 0 ? 'status failed' : 'status'}"><b>${statusText(status)}</b> ${formatCount(ok + failed)}</span> `,
  );
}

/** Lists the errors of the flows' requests, also those that a flow caught. */
export function failedRequestPart({ steps = [], stepFailures = [] }: ScenarioResult): Part {
  const requests = new Set(steps.flatMap(({ operation, isRequest }) => (isRequest ? operation : [])));
  const failures = stepFailures.filter(({ operation }) => requests.has(operation));
  if (failures.length === 0) return undefined;
  const rows = [...Map.groupBy(failures, ({ operation, code }) => JSON.stringify([operation, code])).values()]
    .map((same) => ({
      first: same[0],
      count: sum(same, ({ count }) => count),
      message: same.find(({ message }) => message)?.message,
    }))
    .sort((a, b) => b.count - a.count)
    .map(({ first, count, message }) => ({ cells: [first?.operation, first?.code, formatCount(count), message] }));
  const columns = [{ head: 'request' }, { head: 'code' }, { head: 'count', isNumber: true }, { head: 'most frequent message' }];
  return markup`<section class="part"><h3>Failed requests</h3>${dataTable('Failed requests', columns, rows)}</section>`;
}
