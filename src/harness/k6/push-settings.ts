// Reads the variables of k6's outputs that send metrics to a server: OpenTelemetry, and Prometheus remote write.

import { attempt } from '../../runtime/attempt.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { resourceFrom } from '../../telemetry/resource.ts';
import type { ResourceAttributes } from '../../telemetry/readable-span.ts';
import { ScenarioError } from '../options/options.ts';
import { parseK6Duration } from './duration.ts';
import { parseSwitch } from './parse-switch.ts';

type Variables = Readonly<Record<string, string | undefined>>;

export interface PushSettings {
  readonly intervalMs: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly skipsVerification: boolean;
  /** Paths of PEM files. */
  readonly tlsFiles: Readonly<Record<'ca' | 'cert' | 'key', string | undefined>>;
}

export interface OpenTelemetrySettings extends PushSettings {
  readonly protocol: 'grpc' | 'http';
  readonly url: string;
  readonly prefix: string;
  readonly resource: ResourceAttributes;
  /** Whether a rate is two counters, as before k6 1.4. */
  readonly splitsRates: boolean;
}

export interface RemoteWriteSettings extends PushSettings {
  readonly url: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Such as 'max' and 'p(99)'. */
  readonly trendStats: readonly string[];
  readonly usesNativeHistograms: boolean;
  readonly marksStale: boolean;
}

const TREND_STAT = /^(count|sum|min|max|avg|med|p\((100|\d\d?(\.\d+)?)\))$/;
const UNSUPPORTED = /^K6_PROMETHEUS_RW_(SIGV4_|PROXY$)/;

/** Reads the variables that begin with one prefix. Errors omit the values, which may have passwords. */
class PrefixedVariables {
  readonly #variables: Variables;
  readonly #prefix: string;

  constructor(variables: Variables, prefix: string) {
    this.#variables = variables;
    this.#prefix = prefix;
  }

  text(name: string): string | undefined {
    return this.#variables[this.#prefix + name] || undefined;
  }

  refuse(name: string, problem: string): never {
    throw new ScenarioError([`${this.#prefix}${name} ${problem}`]);
  }

  switch(name: string): boolean | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : (parseSwitch(text) ?? this.refuse(name, 'takes true or false'));
  }

  interval(name: string, byDefault: string): number {
    try {
      const ms = parseK6Duration(this.text(name) ?? byDefault, this.#prefix + name);
      return ms > 0 ? ms : this.refuse(name, 'must be longer than 0');
    } catch (error) {
      throw error instanceof ScenarioError ? error : new ScenarioError([errorMessage(error)]);
    }
  }

  pairs(name: string, separator: string): Record<string, string> {
    const split = (pair: string): [string, string] => {
      const at = pair.indexOf(separator);
      if (at <= 0) this.refuse(name, `takes a list such as a${separator}1,b${separator}2`);
      return [pair.slice(0, at).trim(), pair.slice(at + 1).trim()];
    };
    return Object.fromEntries(this.text(name)?.split(',').map(split) ?? []);
  }

  url(name: string, url: string, example: string): string {
    return /^https?:$/.test(URL.parse(url)?.protocol ?? '') ? url : this.refuse(name, `must be an address such as ${example}`);
  }
}

/** As in k6, OpenTelemetry's own variables apply where no variable of k6 is set. @throws ScenarioError */
export function readOpenTelemetrySettings(variables: Variables, environment: Variables = {}): OpenTelemetrySettings {
  const own = new PrefixedVariables(variables, 'K6_OTEL_');
  const protocolName = own.text('EXPORTER_PROTOCOL') === undefined ? 'EXPORTER_TYPE' : 'EXPORTER_PROTOCOL';
  const protocol = own.text(protocolName)?.replace(/^http\/protobuf$/, 'http') ?? 'grpc';
  if (protocol !== 'grpc' && protocol !== 'http') return own.refuse(protocolName, 'takes grpc or http/protobuf');
  const service = own.text('SERVICE_NAME');
  const version = own.text('SERVICE_VERSION');
  const basic = toBasicAuthorization(own.text('HTTP_EXPORTER_USERNAME'), own.text('HTTP_EXPORTER_PASSWORD'));
  const headers = Object.entries(own.pairs('HEADERS', '=')).map(([name, value]) => [name, decodeIfValid(value)]);
  return {
    protocol,
    url: readOtlpUrl(own, protocol, environment),
    intervalMs: own.interval('EXPORT_INTERVAL', '10s'),
    headers: { ...(protocol === 'http' && basic), ...(Object.fromEntries(headers) as Record<string, string>) },
    skipsVerification: own.switch('TLS_INSECURE_SKIP_VERIFY') ?? false,
    tlsFiles: { ca: own.text('TLS_CERTIFICATE'), cert: own.text('TLS_CLIENT_CERTIFICATE'), key: own.text('TLS_CLIENT_KEY') },
    prefix: own.text('METRIC_PREFIX') ?? '',
    resource: resourceFrom(environment, 'k6', {
      ...(service !== undefined && { 'service.name': service }),
      ...(version !== undefined && { 'service.version': version }),
    }),
    splitsRates: own.switch('SINGLE_COUNTER_FOR_RATE') === false,
  };
}

function readOtlpUrl(own: PrefixedVariables, protocol: 'grpc' | 'http', environment: Variables): string {
  const exporter = `${protocol.toUpperCase()}_EXPORTER`;
  const [name, usual] = [`${exporter}_ENDPOINT`, protocol === 'grpc' ? 'localhost:4317' : 'localhost:4318'];
  const path = protocol === 'grpc' ? '' : (own.text('HTTP_EXPORTER_URL_PATH') ?? '/v1/metrics');
  const [endpoint, base] = [own.text(name), environment['OTEL_EXPORTER_OTLP_ENDPOINT']?.replace(/\/$/, '')];
  const ofSdk = environment['OTEL_EXPORTER_OTLP_METRICS_ENDPOINT'] || (base && base + path);
  if (endpoint === undefined && ofSdk)
    return own.url(name, ofSdk, `${usual}, because that of OTEL_EXPORTER_OTLP_ENDPOINT is not a URL`);
  if (endpoint?.includes('/') === true) own.refuse(name, `takes a host and a port such as ${usual}, without a scheme or a path`);
  const isInsecure = own.switch(`${exporter}_INSECURE`) ?? parseSwitch(environment['OTEL_EXPORTER_OTLP_INSECURE']);
  return own.url(name, `${isInsecure === true ? 'http' : 'https'}://${endpoint ?? usual}${path}`, usual);
}

/** @throws ScenarioError */
export function readRemoteWriteSettings(variables: Variables): RemoteWriteSettings {
  const unsupported = Object.keys(variables).find((name) => UNSUPPORTED.test(name) && variables[name]);
  if (unsupported !== undefined)
    throw new ScenarioError([`${unsupported} is not available; send the metrics to a collector that forwards them`]);
  const own = new PrefixedVariables(variables, 'K6_PROMETHEUS_RW_');
  const trendStats = (own.text('TREND_STATS') ?? 'p(99)').split(',').map((each) => each.trim());
  if (!trendStats.every((each) => TREND_STAT.test(each)))
    own.refuse('TREND_STATS', 'takes a list of count, sum, min, max, avg, med and percentiles such as p(95)');
  const token = own.text('BEARER_TOKEN');
  const named = Object.entries(variables).flatMap(([name, value = '']) => {
    const [, header] = /^K6_PROMETHEUS_RW_HEADERS_(.+)$/.exec(name) ?? [];
    return header === undefined ? [] : [[header, value] as const];
  });
  const usual = 'http://localhost:9090/api/v1/write';
  const url = own.url('SERVER_URL', own.text('SERVER_URL') ?? usual, usual);
  const custom = [...named, ...Object.entries(own.pairs('HTTP_HEADERS', ':'))];
  return {
    url,
    intervalMs: own.interval('PUSH_INTERVAL', '5s'),
    headers: {
      ...readLogin(new URL(url)),
      ...toBasicAuthorization(own.text('USERNAME'), own.text('PASSWORD')),
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...Object.fromEntries(custom.map(([name, value]) => [name.toLowerCase(), value])),
    },
    skipsVerification: own.switch('INSECURE_SKIP_TLS_VERIFY') ?? false,
    tlsFiles: { ca: undefined, cert: own.text('CLIENT_CERTIFICATE'), key: own.text('CLIENT_CERTIFICATE_KEY') },
    labels: own.pairs('LABELS', '='),
    trendStats: [...new Set(trendStats)],
    usesNativeHistograms: own.switch('TREND_AS_NATIVE_HISTOGRAM') ?? false,
    marksStale: own.switch('STALE_MARKERS') ?? false,
  };
}

function decodeIfValid(text: string): string {
  return attempt(() => decodeURIComponent(text)) ?? text;
}

function readLogin({ username, password }: URL): { authorization?: string } {
  return username === '' && password === '' ? {} : toBasicAuthorization(decodeIfValid(username), decodeIfValid(password));
}

function toBasicAuthorization(user: string | undefined, password = ''): { authorization?: string } {
  return user === undefined ? {} : { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` };
}
