// Destinations for traces: `otlp=http://...`, `jaeger=http://...`, `jaeger=udp://...`, `file=PATH`.

import { open } from 'node:fs/promises';
import { resolve } from 'node:path';
import { ExpectedError } from '../runtime/exit-code.ts';
import { shownUrl } from '../runtime/hidden-values.ts';
import { withPackage } from '../runtime/optional-package.ts';
import { OtelVariables, otlpSettingsOf, type Warn } from './otel-variables.ts';
import { exporterOf, type SpanExporter } from './readable-span.ts';

export type TraceDestination =
  /** OTLP over HTTP. */
  | { readonly kind: 'otlp'; readonly url: string }
  /** Jaeger's own Thrift format. Over HTTP to a collector, or over UDP to an agent. */
  | { readonly kind: 'jaeger'; readonly url: string }
  | { readonly kind: 'jaeger-udp'; readonly host: string; readonly port: number }
  /** Lines of OTLP as JSON. Several processes may write to one file. */
  | { readonly kind: 'file'; readonly path: string };

/** The destination is invalid. The message begins with the offending words. */
export class TraceDestinationError extends ExpectedError {
  override readonly name = 'TraceDestinationError';
  readonly code = 'bad-trace-destination';
}

const OTLP_URL = 'http://127.0.0.1:4318';
const OTLP_PATH = '/v1/traces';
const JAEGER_URL = 'http://127.0.0.1:14268/api/traces';
const JAEGER_PATH = '/api/traces';
const JAEGER_AGENT_PORT = 6_832;
const COMPACT_PORT = '6831';
const EXPORT_TIMEOUT_MS = 5_000;
/** Suffix for a URL whose path is '/' on purpose. The suffix keeps the default path from being added. */
const AS_IT_IS = '#';

/**
 * Reads `KIND=WHERE` or `KIND`. WHERE defaults to OpenTelemetry's environment variables, then to
 * the collector's usual address. Throws TraceDestinationError.
 */
export function parseTraceDestination(text: string, environment: NodeJS.ProcessEnv, warn?: Warn): TraceDestination {
  const variables = new OtelVariables(environment, warn);
  const at = text.indexOf('=');
  const kind = at === -1 ? text : text.slice(0, at);
  const where = at === -1 ? undefined : text.slice(at + 1);
  switch (kind) {
    case 'otlp':
      return { kind, url: otlpUrl(text, where, variables) };
    case 'jaeger':
      return jaeger(text, where, variables);
    case 'file':
      if (where === undefined || where === '') throw new TraceDestinationError(`'${text}': a file needs a path: file=PATH`);
      return { kind, path: resolve(where) };
    default:
      throw new TraceDestinationError(
        `'${shownText(text)}' is not a destination for traces; the choices are otlp=URL, jaeger=URL, jaeger=udp://HOST:PORT and file=PATH`,
      );
  }
}

/**
 * Reads OTEL_SDK_DISABLED and OTEL_TRACES_EXPORTER. Returns undefined if they choose nothing, and 'off' for no tracing. Of
 * several exporters, the first supported one is used. Throws TraceDestinationError for an invalid address.
 */
export function traceDestinationOf(environment: NodeJS.ProcessEnv, warn?: Warn): TraceDestination | 'off' | undefined {
  const variables = new OtelVariables(environment, warn);
  if (variables.isTrue('OTEL_SDK_DISABLED')) return 'off';
  const listed = variables.text('OTEL_TRACES_EXPORTER')?.toLowerCase().split(',') ?? [];
  const names = [...new Set(listed.map((name) => name.trim()))].filter((name) => name !== '');
  const chosen = names.find((name) => name === 'otlp' || name === 'jaeger') ?? names.find((name) => name === 'none');
  for (const name of names.filter((each) => each !== chosen))
    variables.warn(
      `'${name}' in OTEL_TRACES_EXPORTER is ignored: Windtunnel takes one of otlp, jaeger and none; for other backends, use an OpenTelemetry collector`,
    );
  if (chosen === undefined) return undefined;
  return chosen === 'none' ? 'off' : parseTraceDestination(chosen, environment, warn);
}

/** Names a destination for people, without the credentials that its URL may have. */
export function shownDestination(destination: TraceDestination): string {
  return 'url' in destination ? `${destination.kind}=${shownUrl(destination.url)}` : formatTraceDestination(destination);
}

function shownText(text: string): string {
  return text.replace(/^(\w+=)?(.*)$/s, (_, kind: string = '', where: string) => kind + shownUrl(where));
}

/** Returns text that `parseTraceDestination` in another process can read. */
export function formatTraceDestination(destination: TraceDestination): string {
  switch (destination.kind) {
    case 'otlp':
      return `otlp=${destination.url}${new URL(destination.url).pathname === '/' ? AS_IT_IS : ''}`;
    case 'jaeger':
      return `jaeger=${destination.url}`;
    case 'jaeger-udp':
      return `jaeger=udp://${destination.host}:${destination.port}`;
    case 'file':
      return `file=${destination.path}`;
  }
}

/**
 * Creates the exporter for a destination. Its library is loaded only now, because loading takes 0.2 s and 20 MB. Rejects if the
 * host does not exist.
 * @param timeoutMs time for one export, unless OTLP's variables set another
 */
export async function createExporter(destination: TraceDestination, timeoutMs = EXPORT_TIMEOUT_MS): Promise<SpanExporter> {
  switch (destination.kind) {
    case 'otlp': {
      const settings = otlpSettingsOf(new OtelVariables(process.env));
      const { otlpOverHttp } = await import('./otlp-exporter.ts');
      return otlpOverHttp(destination.url, { ...settings, timeoutMs: settings.timeoutMs ?? timeoutMs });
    }
    case 'jaeger':
      return (await loadJaeger()).jaegerOverHttp(destination.url, timeoutMs);
    case 'jaeger-udp':
      return (await loadJaeger()).jaegerOverUdp(destination.host, destination.port, timeoutMs);
    case 'file': {
      const { JsonTraceSerializer } = await import('@opentelemetry/otlp-transformer');
      let hasFailed = false;
      return exporterOf(async (spans) => {
        const line = JsonTraceSerializer.serializeRequest(spans) ?? new Uint8Array();
        // A write that failed on a full disk may have left half a line, so begin a new line after a failure.
        const start = Buffer.from(hasFailed ? '\n' : '');
        hasFailed = true;
        await appendAtOnce(destination.path, Buffer.concat([start, line, Buffer.from('\n')]));
        hasFailed = false;
      });
    }
  }
}

/** Appends with a single write. `appendFile` writes in pieces of 512 KiB, so long lines of several processes would mix. */
async function appendAtOnce(path: string, bytes: Uint8Array): Promise<void> {
  await using file = await open(path, 'a');
  const { bytesWritten } = await file.write(bytes);
  if (bytesWritten < bytes.length)
    throw new Error(
      `only ${bytesWritten} of ${bytes.length} bytes could be written to ${path}; check that the disk has free space`,
    );
}

function loadJaeger() {
  return withPackage('@opentelemetry/exporter-jaeger', "Jaeger's own format needs", () => import('./jaeger-exporter.ts'));
}

function otlpUrl(text: string, where: string | undefined, variables: OtelVariables): string {
  if (where !== undefined) {
    const url = httpUrl(text, where);
    if (url.pathname === '/' && !where.endsWith(AS_IT_IS)) url.pathname = OTLP_PATH;
    url.hash = '';
    return url.href;
  }
  // By the specification, the variable for traces is a complete URL, and the general variable is a base URL to which the path is
  // added.
  const own = variables.text('OTEL_EXPORTER_OTLP_TRACES_ENDPOINT');
  if (own !== undefined) return httpUrl('OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', own).href;
  const url = httpUrl('OTEL_EXPORTER_OTLP_ENDPOINT', variables.text('OTEL_EXPORTER_OTLP_ENDPOINT') ?? OTLP_URL);
  url.pathname = `${url.pathname.replace(/\/$/, '')}${OTLP_PATH}`;
  return url.href;
}

function jaeger(text: string, where: string | undefined, variables: OtelVariables): TraceDestination {
  if (where?.startsWith('udp://')) {
    const { hostname: host, port } = urlOf(text, where);
    if (host === '')
      throw new TraceDestinationError(`'${text}' names no host; write for example jaeger=udp://127.0.0.1:${JAEGER_AGENT_PORT}`);
    // Jaeger would silently discard all spans that are sent to this port in the binary protocol.
    if (port === COMPACT_PORT)
      throw new TraceDestinationError(
        `'${text}': on port ${COMPACT_PORT} Jaeger expects Thrift's compact protocol, but Windtunnel sends the binary one: use port ${JAEGER_AGENT_PORT}`,
      );
    return { kind: 'jaeger-udp', host, port: port === '' ? JAEGER_AGENT_PORT : Number(port) };
  }
  const host = variables.text('OTEL_EXPORTER_JAEGER_AGENT_HOST');
  const endpoint = where ?? variables.text('OTEL_EXPORTER_JAEGER_ENDPOINT');
  if (endpoint === undefined && host !== undefined) {
    const port = variables.port('OTEL_EXPORTER_JAEGER_AGENT_PORT') ?? JAEGER_AGENT_PORT;
    return { kind: 'jaeger-udp', host, port };
  }
  const url = httpUrl(text, endpoint ?? JAEGER_URL);
  if (url.pathname === '/') url.pathname = JAEGER_PATH;
  return { kind: 'jaeger', url: url.href };
}

function httpUrl(text: string, where: string): URL {
  const url = urlOf(text, where);
  if (url.protocol !== 'http:' && url.protocol !== 'https:')
    throw new TraceDestinationError(`'${shownText(text)}': '${shownUrl(where)}' is not an http:// or https:// address`);
  return url;
}

function urlOf(text: string, where: string): URL {
  try {
    return new URL(where);
  } catch {
    throw new TraceDestinationError(
      `'${shownText(text)}': '${shownUrl(where)}' is not an address; write for example otlp=${OTLP_URL}`,
    );
  }
}
