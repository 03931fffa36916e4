// Shows the calls between the services: a map, the statements by total time, and the calls of each request.

import { formatBytes, formatCount, formatLatency, formatValue, plural } from '../../../../runtime/numbers.ts';
import { shortenStatement } from '../../../../telemetry/statement-names.ts';
import type { CallFigures, RouteCalls } from '../../../result/parts/calls.ts';
import { hasSurvey } from '../../../result/parts/survey.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { markup, type Part } from '../html/markup.ts';
import { type SortableColumn, sortableTable } from '../html/sortable-table.ts';
import { routeWaterfall } from './route-waterfall.ts';
import { serviceMap } from './service-map.ts';

const MAX_ROWS = 100;
const MAX_OPEN_ROUTES = 3;

function numberColumn(
  head: string,
  value: (row: CallFigures) => number | undefined,
  format: (value: number) => Part,
): SortableColumn<CallFigures> {
  const cell = (row: CallFigures): Part => {
    const number = value(row);
    return number === undefined ? '–' : format(number);
  };
  return { head, isNumber: true, value, cell };
}

const COLUMNS: readonly SortableColumn<CallFigures>[] = [
  {
    head: 'statement or route',
    value: ({ name }) => shortenStatement(name),
    cell: ({ name, role }) =>
      markup`<code${shortenStatement(name) !== name && markup` title="${name}"`}>${shortenStatement(name)}</code>${role === 'wait' && markup` <span class="note">waits for an event</span>`}`,
  },
  { head: 'between', value: ({ from, to }) => `${from} ${to}`, cell: ({ from, to }) => `${from} → ${to}` },
  numberColumn('total time', ({ totalMs }) => totalMs, formatLatency),
  numberColumn('calls', ({ calls }) => calls, formatCount),
  numberColumn(
    'failed',
    ({ errors }) => errors,
    (count) => (count === 0 ? '0' : markup`<strong class="bad">${formatCount(count)}</strong>`),
  ),
  numberColumn('mean', ({ totalMs, calls }) => totalMs / calls, formatLatency),
  numberColumn('max', ({ maxMs }) => maxMs, formatLatency),
  numberColumn('rows each', ({ rows, calls }) => rows && rows / calls, formatValue),
  numberColumn('bytes each', ({ responseBytes, calls }) => Math.round(responseBytes / calls), formatBytes),
];

export function callsPart(scenario: ScenarioResult): Part {
  const { calls, durationMs, survey: { ownSystem } = {} } = scenario;
  if (calls === undefined || calls.dependencies.length === 0) return undefined;
  const { dependencies, byName, routes } = calls;
  const table = sortableTable('Statements and routes by total time', COLUMNS, [
    { name: 'calls', rows: byName.slice(0, MAX_ROWS) },
  ]);
  const source =
    ownSystem === undefined
      ? 'as the links have read them, with the warm-up'
      : `in the survey's load of ${plural(ownSystem.requests, 'request')}, and not in the timed pass`;
  return markup`<section class="part calls"><h3>Calls <span class="note">between the services, ${source}</span></h3>
${serviceMap(dependencies, ownSystem?.loadMs ?? durationMs)}${byName.length > 0 && table}
${byName.length > MAX_ROWS && markup`<p class="note">run.json has ${plural(byName.length - MAX_ROWS, 'more row')}.</p>`}</section>
${byName.length > 0 && routesPart(routes, hasSurvey(scenario))}`;
}

function routesPart(routes: readonly RouteCalls[], hasPass: boolean): Part {
  const hasLoads = new Set(routes.map(({ load }) => load)).size > 1;
  const waterfalls = routes
    .toSorted((a, b) => b.example.durationMs - a.example.durationMs)
    .map((route, at) => routeWaterfall(route, hasLoads ? `${route.load}: ${route.name}` : route.name, at < MAX_OPEN_ROUTES));
  return markup`<section class="part calls"><h3>Calls of one request <span class="note">from requests that were alone in the system</span></h3>${waterfalls}
${!hasPass && markup`<p class="note">Requests that always overlapped others are missing here. <code>--count-calls</code> sends each one alone after the load.</p>`}</section>`;
}
