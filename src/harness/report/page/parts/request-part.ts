// The table with the figures of each request, which readers can sort, and the table of failed requests.

import { formatCount } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { type FigureRow, subjectNoun } from '../../text/figures/figure-row.ts';
import { listRankedRows, listRouteRows } from '../../text/figures/route-rows.ts';
import { routeDetails, routeHeading } from '../calls/route-details.ts';
import type { StatementTexts } from '../calls/statement-texts.ts';
import { warmUpLegend } from '../../text/figures/figures.ts';
import { FEW_LEGEND, FEW_MARK } from '../../text/figures/headline.ts';
import { markup, type Part } from '../html/markup.ts';
import { dataTable } from '../html/tables.ts';
import { describeSuite } from '../../text/figures/suite-sentences.ts';
import { addSurveyColumns } from '../../text/blocks/routes.ts';
import { figureTable, hasMark, wholeColumns } from '../../text/figures/figure-table.ts';
import { sortableBlockTable } from '../html/sortable-table.ts';

export const TITLES = { request: 'Requests', iteration: 'Iterations', operation: 'Operations' } as const;

/** The order of the groups of rows. Sorting keeps each row in its group. */
const KINDS: readonly FigureRow['kind'][] = ['total', 'load', 'request', 'iteration', 'step'];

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
  const block = addSurveyColumns(figureTable('', wholeColumns(scenario, rows), rows), rows, scenario);
  const sortable = sortableBlockTable(title, block, {
    groups: KINDS.map((name) => ({ name, ...(name === 'request' && { maxShown: MAX_SHOWN_ROUTES }) })),
    heading: (at) => rows[at] && routeHeading(rows[at]),
    details: (at) => rows[at] && routeDetails(rows[at], statements),
  });
  const notes = [
    block.caption ?? '',
    ...(survey === undefined ? [] : describeSuite(survey)),
    warmUpLegend(scenario),
    rows.some(({ kind }) => kind === 'iteration') ? 'the time of an iteration leaves out its pauses' : '',
    hasMark(block, FEW_MARK) ? FEW_LEGEND : '',
    hasMark(block, '≥') ? '≥ is a lower bound, because dropped requests were not timed' : '',
  ].filter((note) => note !== '');
  return markup`<section class="${hasRouteDetails(scenario) ? 'part routes' : 'part'}"><h3>${title} <span class="note">times leave out failures; click a heading to sort the table</span></h3>
${routes > MAX_UNFILTERED && markup`<p class="filter"><input type="search" aria-label="Filter the routes" placeholder="Filter by method, path or finding"><output class="note">${routes} routes</output>${routes > MAX_SHOWN_ROUTES && markup`<label class="note"><input type="checkbox" value="${MAX_SHOWN_ROUTES}" checked> show only the first ${MAX_SHOWN_ROUTES}</label>`}</p>`}
${sortable}
${notes.length > 0 && markup`<ul class="facts footnotes">${notes.map((note) => markup`<li>${note}</li>`)}</ul>`}</section>`;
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
