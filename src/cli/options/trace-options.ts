// Flags for traces.

import { DEFAULT_SAMPLE, resolveTraceOptions } from '../../harness/run/plan/trace-settings.ts';
import type { TraceOptions } from '../../harness/run/run-options.ts';
import { shownUrl } from '../../runtime/hidden-values.ts';
import { findTokens } from '../../runtime/tokens.ts';
import { type Warn, warnOnStandardError } from '../../telemetry/otel-variables.ts';
import { parseTraceDestination, traceDestinationOf } from '../../telemetry/trace-destination.ts';
import { grouped, type Invocation, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { listenAddressOf } from './metrics-option.ts';
import { isSecretName } from '../../runtime/secret-names.ts';

export const TRACE_OPTIONS = grouped('Traces', {
  traces: {
    placeholder: 'WHERE',
    description:
      "where to send sampled traces and those of the slowest requests: 'otlp=URL', 'jaeger=URL', 'jaeger=udp://HOST:PORT', 'file=PATH'; 'off' traces nothing",
    defaultText: 'OTEL_TRACES_EXPORTER; those of the slowest requests are kept in the result anyway',
  },
  sample: {
    placeholder: 'SHARE',
    description: 'share of the requests to sample for --traces, above 0 and at most 1',
    defaultText: `OTEL_TRACES_SAMPLER, or ${DEFAULT_SAMPLE}`,
  },
  'trace-page': {
    placeholder: 'URL',
    description: "URL of a trace, for the links in the report: 'https://jaeger.example.com/trace/{traceId}'",
    defaultText: "Jaeger's own page, if it responds on port 16686 of the machine to which --traces go",
  },
  receive: {
    placeholder: '[HOST:]PORT',
    description:
      'take OTLP from a service that already runs, over HTTP and gRPC; several ports as in 4317,4318. HOST is 127.0.0.1 by default',
    defaultText: 'spans are received only from services that the run starts',
  },
  'read-traces': {
    placeholder: 'URL',
    description: "read the spans of the slowest requests from the service's own Jaeger: 'http://127.0.0.1:16686'",
    defaultText: 'none are read',
  },
});

/**
 * Returns undefined if nothing is to be traced. Flags override environment variables.
 * @throws UsageError, TraceDestinationError
 */
export function tracesOf(
  invocation: Invocation<typeof TRACE_OPTIONS>,
  environment: NodeJS.ProcessEnv,
  warn: Warn = warnOnStandardError,
): TraceOptions | undefined {
  const word = text(invocation, 'traces');
  const destination =
    word === 'off'
      ? word
      : word === undefined
        ? traceDestinationOf(environment, warn)
        : parseTraceDestination(word, environment, warn);
  const isSent = destination !== undefined && destination !== 'off';
  const sample = text(invocation, 'sample');
  if (sample !== undefined && !(Number(sample) > 0 && Number(sample) <= 1))
    throw new UsageError(`--sample takes a number above 0 and at most 1, not '${sample}'`);
  if (sample !== undefined && !isSent)
    throw new UsageError('--sample requires --traces: it says which share of the requests is sent there');
  const page = text(invocation, 'trace-page');
  const service = serviceSpansOf(invocation, destination === 'off');
  if (page !== undefined && !isSent && service.readFrom === undefined)
    throw new UsageError('--trace-page requires --traces or --read-traces: it names the page that shows those traces');
  if (page !== undefined && !/^https?:\/\/.*\{traceId\}/.test(page))
    throw new UsageError(`--trace-page takes a URL with {traceId} in it, not '${shownUrl(page)}'`);
  const share = sample === undefined ? undefined : Number(sample);
  return resolveTraceOptions(
    { destination, isChosen: word !== undefined, sample: share, page: page && withoutLogin(page), ...service },
    environment,
    warn,
  );
}

/** Removes the credentials of a link that results store. The link needs its other parameters, such as a data source's id. */
function withoutLogin(page: string): string {
  return page
    .replace(/(?<=^https?:\/\/)[^/?#]*@/, '')
    .replaceAll(/(?<=[?&#])([^=?&#]+)=([^&#]*)&?/g, (pair, name: string, value: string) => {
      const isToken = /^[\w.+/=~-]+$/.test(value) && findTokens(value).length > 0 && !/id$|source|project/i.test(name);
      return !value.includes('{traceId}') && (isSecretName(name) || isToken) ? '' : pair;
    });
}

/** Reads --receive and --read-traces, which get the spans of a service that already runs. @throws UsageError */
function serviceSpansOf(
  invocation: Invocation<typeof TRACE_OPTIONS>,
  isOff: boolean,
): Pick<TraceOptions, 'receive' | 'readFrom'> {
  const [ports, readFrom] = [text(invocation, 'receive'), text(invocation, 'read-traces')];
  if (isOff && (ports ?? readFrom) !== undefined)
    throw new UsageError(
      `--${ports === undefined ? 'read-traces' : 'receive'} needs tracing, which --traces off, OTEL_SDK_DISABLED or OTEL_TRACES_EXPORTER=none has turned off. Remove that setting`,
    );
  if (readFrom !== undefined && !/^https?:$/.test(URL.parse(readFrom)?.protocol ?? ''))
    throw new UsageError(
      `--read-traces takes the URL of Jaeger's page, such as http://127.0.0.1:16686, not '${shownUrl(readFrom)}'`,
    );
  const receive = ports?.split(',').map((word) => listenAddressOf('receive', word.trim(), 1));
  return { ...(receive && { receive }), ...(readFrom !== undefined && { readFrom }) };
}
