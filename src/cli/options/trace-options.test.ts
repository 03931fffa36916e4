import { beforeEach, describe, expect, test } from 'vitest';
import { parseInvocation } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { TRACE_OPTIONS, tracesOf } from './trace-options.ts';

let warnings: string[] = [];
beforeEach(() => void (warnings = []));

function of(options: Record<string, string>, environment: Record<string, string> = {}) {
  const args = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  return tracesOf(parseInvocation({ options: TRACE_OPTIONS }, args), environment, (warning) => warnings.push(warning));
}
const OTLP = 'otlp=http://127.0.0.1:4318';

describe('what becomes of traces', () => {
  test('they are kept, and sent nowhere, unless somebody says where', () => {
    expect(of({})).toMatchObject({ destination: undefined, sample: 0, page: undefined });
    expect(of({ traces: 'off' })).toBeUndefined();
    expect(of({}, { OTEL_TRACES_EXPORTER: 'otlp' })).toMatchObject({ destination: { kind: 'otlp' }, sample: 0.01 });
  });

  test('a share of the requests is sent, and the report has links', () => {
    const page = 'https://jaeger.example.com/trace/{traceId}';
    expect(of({ traces: OTLP, sample: '0.5', 'trace-page': page })).toMatchObject({ sample: 0.5, page });
  });

  test('who runs the load is said by the variables of OpenTelemetry', () => {
    expect(of({})?.resource).toMatchObject({ 'service.name': 'windtunnel' });
    const environment = { OTEL_SERVICE_NAME: 'checkout', OTEL_RESOURCE_ATTRIBUTES: 'team=shop,service.name=other' };
    expect(of({}, environment)?.resource).toMatchObject({ 'service.name': 'checkout', team: 'shop' });
  });

  const SENT = { OTEL_TRACES_EXPORTER: 'otlp' };
  const to = (url: string) => ({ destination: { kind: 'otlp', url } });

  test.each([
    [{ OTEL_TRACES_EXPORTER: ' OTLP ' }, to('http://127.0.0.1:4318/v1/traces')],
    [{ ...SENT, OTEL_EXPORTER_OTLP_ENDPOINT: '', OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: '' }, to('http://127.0.0.1:4318/v1/traces')],
    [{ ...SENT, OTEL_EXPORTER_OTLP_ENDPOINT: 'http://a', OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://b' }, to('http://b/')],
    [{ OTEL_TRACES_EXPORTER: 'jaeger', OTEL_EXPORTER_JAEGER_ENDPOINT: '' }, { destination: { kind: 'jaeger' } }],
    [{ ...SENT, OTEL_SDK_DISABLED: 'False' }, { sample: 0.01 }],
    [{ ...SENT, OTEL_TRACES_SAMPLER: 'Always_On' }, { sample: 1 }],
    [{ ...SENT, OTEL_TRACES_SAMPLER: 'parentbased_traceidratio', OTEL_TRACES_SAMPLER_ARG: '0.25' }, { sample: 0.25 }],
    [{ ...SENT, OTEL_TRACES_SAMPLER_ARG: '0.25' }, { sample: 0.01 }],
    [
      { ...SENT, OTEL_TRACES_SAMPLER: 'always_off' },
      { destination: undefined, sample: 0 },
    ],
  ])('%j is read as the specification says', (environment, expected) => {
    expect(of({}, environment)).toMatchObject(expected);
    expect(warnings).toEqual([]);
  });

  test.each([
    [{ OTEL_TRACES_EXPORTER: 'zipkin' }, { destination: undefined }, "'zipkin' in OTEL_TRACES_EXPORTER is ignored"],
    [
      { OTEL_TRACES_EXPORTER: 'console, otlp' },
      { destination: { kind: 'otlp' } },
      "'console' in OTEL_TRACES_EXPORTER is ignored",
    ],
    [{ ...SENT, OTEL_SDK_DISABLED: '1' }, { sample: 0.01 }, "OTEL_SDK_DISABLED='1' is ignored: it must be one of true, false"],
    [{ ...SENT, OTEL_TRACES_SAMPLER: 'xray' }, { sample: 0.01 }, "OTEL_TRACES_SAMPLER='xray' is ignored"],
    [{ ...SENT, OTEL_TRACES_SAMPLER: 'traceidratio', OTEL_TRACES_SAMPLER_ARG: '5' }, { sample: 1 }, 'a number from 0 to 1'],
    [{ ...SENT, OTEL_EXPORTER_OTLP_TIMEOUT: '5s' }, {}, 'a whole number of milliseconds'],
    [{ ...SENT, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }, {}, 'one of http/protobuf, http/json'],
    [{ ...SENT, OTEL_EXPORTER_OTLP_HEADERS: 'a=1,Bearer abc' }, {}, 'entry 2 of OTEL_EXPORTER_OTLP_HEADERS is ignored'],
    [{ OTEL_RESOURCE_ATTRIBUTES: 'team' }, {}, 'OTEL_RESOURCE_ATTRIBUTES is ignored'],
  ])('%j gets one warning, and the run goes on', (environment, expected, warning) => {
    expect(of({}, environment)).toMatchObject(expected);
    expect(warnings).toEqual([expect.stringContaining(warning)]);
  });

  test('OTEL_SDK_DISABLED turns tracing off, and flags override variables', () => {
    const environment = { ...SENT, OTEL_SDK_DISABLED: 'TRUE', OTEL_TRACES_SAMPLER: 'always_on' };
    expect(of({}, environment)).toBeUndefined();
    expect(of({ traces: OTLP, sample: '0.5' }, environment)).toMatchObject({ sample: 0.5 });
  });

  test.each([
    [{ traces: OTLP, sample: '0' }, "--sample takes a number above 0 and at most 1, not '0'"],
    [{ traces: OTLP, sample: '' }, "--sample takes a number above 0 and at most 1, not ''"],
    [{ sample: '0.5' }, '--sample requires --traces'],
    [{ traces: 'off', sample: '0.5' }, '--sample requires --traces'],
    [{ 'trace-page': 'http://a/{traceId}' }, '--trace-page requires --traces'],
    [{ traces: OTLP, 'trace-page': 'http://a/' }, "--trace-page takes a URL with {traceId} in it, not 'http://a/'"],
    [{ traces: OTLP, 'trace-page': 'javascript:{traceId}' }, '--trace-page takes a URL'],
  ])('%j is refused', (options, message) => {
    expect(() => of(options)).toThrow(UsageError);
    expect(() => of(options)).toThrow(message);
  });
});

describe('a service that already runs', () => {
  test('sends to fixed ports, or is read from its Jaeger', () => {
    expect(of({ receive: '4317, [::1]:4318' })?.receive).toEqual([
      { host: '127.0.0.1', port: 4_317 },
      { host: '::1', port: 4_318 },
    ]);
    const page = 'https://jaeger.example.com/trace/{traceId}';
    expect(of({ 'read-traces': 'http://jaeger:16686', 'trace-page': page })).toMatchObject({
      readFrom: 'http://jaeger:16686',
      page,
    });
  });

  test.each([
    [{ receive: '0' }, "--receive takes [HOST:]PORT with a port from 1 to 65535, not '0'"],
    [{ receive: '4318', traces: 'off' }, '--receive needs tracing'],
    [{ 'read-traces': 'jaeger:16686' }, "--read-traces takes the URL of Jaeger's page"],
  ])('%j is refused', (options, message) => expect(() => of(options)).toThrow(message));
});
