// Shows the calls between the services: a map, and the statements by total time.

import { formatBytes, formatCount, formatLatency, formatValue, plural } from '../../../../runtime/numbers.ts';
import { shortenStatement } from '../../../../telemetry/statement-names.ts';
import type { CallFigures } from '../../../result/parts/calls.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { markup, type Part } from '../html/markup.ts';
import { type SortableColumn, sortableTable } from '../html/sortable-table.ts';
import { serviceMap } from './service-map.ts';

const MAX_ROWS = 100;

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
    head: 'query or call',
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
  const { dependencies, byName } = calls;
  const table = sortableTable('Queries and calls by total time', COLUMNS, [{ name: 'calls', rows: byName.slice(0, MAX_ROWS) }]);
  const source =
    ownSystem === undefined
      ? 'read from the traffic between services, including the warm-up'
      : `in the survey's load of ${plural(ownSystem.requests, 'request')}, and not in the timed pass`;
  return markup`<section class="part calls"><h3>Calls <span class="note">between the services, ${source}</span></h3>
${serviceMap(dependencies, ownSystem?.loadMs ?? durationMs)}${byName.length > 0 && table}
${byName.length > MAX_ROWS && markup`<p class="note">run.json has ${plural(byName.length - MAX_ROWS, 'more row')}.</p>`}
${byName.length > 0 && scenario.survey === undefined && markup`<p class="note">Calls can be assigned to a route only if some of its requests ran while no other request did. <code>--count-calls</code> sends each route alone after the load.</p>`}</section>`;
}
