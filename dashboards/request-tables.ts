// A run's tables of requests and errors, with links to their traces in Jaeger.

import { HARNESS_SERVICE } from '../src/telemetry/resource.ts';
import { runFigures } from './run-figures.ts';
import { lastInRange, lastKept, lastOfRun, ofShownRuns } from './run-queries.ts';
import { cell, type Column, type Link, table } from './table.ts';

const ERRORS = 'distributed_load_request_errors_total';
const FIGURES = runFigures(lastKept, lastInRange, 'requests');
const UNITS = { count: 'locale', failed: 'locale', rate: 'reqps', mean: 's', p50: 's', p95: 's', p99: 's', max: 's' } as const;

/**
 * Returns a link to a search in Jaeger for the traces of the row's run, over the dashboard's time range.
 * @param attribute of a span, which must equal the row's cell in `column`
 */
function search(what: string, attribute: string, column: string): Link {
  const tags = { 'windtunnel.run': 'run', 'windtunnel.scenario': 'scenario', [attribute]: column };
  const pairs = Object.entries(tags).map(([name, head]) => `%22${name}%22%3A%22${cell(head)}%22`);
  // Jaeger takes microseconds.
  const range = 'lookback=custom&start=${__from}000&end=${__to}000';
  return {
    title: `${what} in Jaeger (after its restart, see the run's page)`,
    url: `\${jaeger:raw}/search?service=${HARNESS_SERVICE}&${range}&limit=100&tags=%7B${pairs.join('%2C')}%7D`,
    targetBlank: true,
  };
}

const RUN: readonly Column[] = [
  { label: 'run', isHidden: true },
  { label: 'scenario', width: 120 },
];

export const requestTable = table({
  title: 'Requests',
  description:
    'The figures of each request, as in the report. The times are of successes only. Until the run has pushed its result, they are estimates. A name leads to its traces.',
  height: 8,
  columns: [
    ...RUN,
    { label: 'load', width: 120, links: [search('Traces of this load', 'windtunnel.load', 'load')] },
    { label: 'name', links: [search('Traces with this request', 'windtunnel.operation', 'name')] },
    ...Object.entries(UNITS).map(([figure, unit]) => ({
      head: unit === 's' ? `${figure} (ok)` : figure,
      unit,
      width: 100,
      expr: ofShownRuns(FIGURES[figure as keyof typeof UNITS]),
    })),
  ],
});

export const errorTable = table({
  title: 'Errors by code',
  description: 'Failed requests of the run. A code leads to its traces.',
  whyEmpty: 'No request failed.',
  height: 7,
  sortBy: { field: 'count', desc: true },
  columns: [
    ...RUN,
    { label: 'load', width: 120 },
    { label: 'code', links: [search('Traces with this error', 'error.type', 'code')] },
    { head: 'count', unit: 'locale', width: 100, expr: ofShownRuns(`sum by (scenario, run, load, code) (${lastOfRun(ERRORS)})`) },
  ],
});
