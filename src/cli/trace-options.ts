// Flags for traces.

import type { TraceOptions } from '../harness/run-traces.ts';
import { HARNESS_SERVICE, resourceFrom } from '../telemetry/resource.ts';
import { parseTraceDestination, traceDestinationOf } from '../telemetry/trace-destination.ts';
import { grouped, type Invocation, text, UsageError } from './command.ts';

const DEFAULT_SAMPLE = 0.01;

export const TRACE_OPTIONS = grouped('Observation', {
  traces: {
    type: 'string',
    placeholder: 'WHERE',
    description:
      "where to send sampled traces and those of the slowest requests: 'otlp=URL', 'jaeger=URL', 'jaeger=udp://HOST:PORT', 'file=PATH'; 'off' traces nothing",
    defaultText: 'OTEL_TRACES_EXPORTER; those of the slowest requests are kept in the result anyway',
  },
  sample: {
    type: 'string',
    placeholder: 'SHARE',
    description: 'share of the requests to sample for --traces, above 0 and at most 1',
    defaultText: String(DEFAULT_SAMPLE),
  },
  'trace-page': {
    type: 'string',
    placeholder: 'URL',
    description: "URL of a trace, for the links in the report: 'https://jaeger.example.com/trace/{traceId}'",
    defaultText: "Jaeger's own page, if it answers on port 16686 of the machine to which --traces go",
  },
});

/** Undefined: nothing is traced. @throws UsageError, TraceDestinationError, ResourceError */
export function tracesOf(invocation: Invocation, environment: NodeJS.ProcessEnv): TraceOptions | undefined {
  const word = text(invocation, 'traces');
  const destination =
    word === 'off' ? word : word === undefined ? traceDestinationOf(environment) : parseTraceDestination(word, environment);
  const isSent = destination !== undefined && destination !== 'off';
  const sample = text(invocation, 'sample');
  const share = sample === undefined ? DEFAULT_SAMPLE : Number(sample);
  if (!(share > 0 && share <= 1) || sample?.trim() === '')
    throw new UsageError(`--sample takes a number above 0 and at most 1, not '${sample}'`);
  if (sample !== undefined && !isSent)
    throw new UsageError('--sample goes with --traces: it says which share of the requests is sent there');
  const page = text(invocation, 'trace-page');
  if (page !== undefined && !isSent)
    throw new UsageError('--trace-page goes with --traces: it names the page that shows those traces');
  if (page !== undefined && !/^https?:\/\/.*\{traceId\}/.test(page))
    throw new UsageError(`--trace-page takes a URL with {traceId} in it, not '${page}'`);
  if (destination === 'off') return undefined;
  return { destination, sample: isSent ? share : 0, resource: resourceFrom(environment, HARNESS_SERVICE), page };
}
