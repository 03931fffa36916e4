// The home dashboard's tables of requests and errors, with links to their traces in Jaeger.

import { HARNESS_SERVICE } from '../src/telemetry/resource.ts';
import { lastInRange, latestRun, table } from './dashboard.ts';
import { runFigures } from './run-figures.ts';

const ERRORS = 'distributed_load_request_errors_total';
const FIGURES = runFigures(lastInRange, 'requests');
const UNITS = { count: 'locale', failed: 'locale', rate: 'reqps', mean: 's', p50: 's', p95: 's', p99: 's', max: 's' } as const;

/** Returns the address of a search in Jaeger over the dashboard's time range. Jaeger takes microseconds. */
function search(condition: string): string {
  return `\${jaeger:raw}/search?service=${HARNESS_SERVICE}&lookback=custom&start=\${__from}000&end=\${__to}000&limit=100&${condition}`;
}

/** Returns a search condition that a span's attribute equals a column of the row. */
function tag(attribute: string, column: string): string {
  return `tags=${encodeURIComponent(`{"${attribute}":"`)}\${__data.fields.${column}:percentencode}${encodeURIComponent('"}')}`;
}

export const requestTable = table({
  title: 'Requests',
  description:
    'The figures of each request, as in the report. Until the run has pushed its result, they are estimates. A name leads to its traces.',
  width: 17,
  labels: ['scenario', 'load', 'name'],
  columns: Object.entries(UNITS).map(([head, unit]) => ({ head, unit, expr: latestRun(FIGURES[head as keyof typeof UNITS]) })),
  links: [
    { title: 'Traces with this request in Jaeger', url: search('operation=${__data.fields.name:percentencode}') },
    { title: 'Traces of this load in Jaeger', url: search(tag('windtunnel.load', 'load')) },
  ],
});

export const errorTable = table({
  title: 'Errors by code',
  description: 'Failed requests of the run. A code leads to its traces.',
  width: 7,
  labels: ['scenario', 'load', 'code'],
  columns: [{ head: 'count', unit: 'locale', expr: latestRun(`sum by (scenario, run, load, code) (${lastInRange(ERRORS)})`) }],
  links: [{ title: 'Traces with this error in Jaeger', url: search(tag('error.type', 'code')) }],
});
