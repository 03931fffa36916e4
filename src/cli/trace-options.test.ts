import { describe, expect, test } from 'vitest';
import { ResourceError } from '../telemetry/resource.ts';
import { UsageError } from './command.ts';
import { tracesOf } from './trace-options.ts';

const of = (options: Record<string, string>, environment: Record<string, string> = {}) =>
  tracesOf({ options, positionals: [] }, environment);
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
    expect(() => of({}, { OTEL_RESOURCE_ATTRIBUTES: 'team' })).toThrow(ResourceError);
  });

  test.each([
    [{ traces: OTLP, sample: '0' }, "--sample takes a number above 0 and at most 1, not '0'"],
    [{ traces: OTLP, sample: '' }, "--sample takes a number above 0 and at most 1, not ''"],
    [{ sample: '0.5' }, '--sample goes with --traces'],
    [{ traces: 'off', sample: '0.5' }, '--sample goes with --traces'],
    [{ 'trace-page': 'http://a/{traceId}' }, '--trace-page goes with --traces'],
    [{ traces: OTLP, 'trace-page': 'http://a/' }, "--trace-page takes a URL with {traceId} in it, not 'http://a/'"],
    [{ traces: OTLP, 'trace-page': 'javascript:{traceId}' }, '--trace-page takes a URL'],
  ])('%j is refused', (options, message) => {
    expect(() => of(options)).toThrow(UsageError);
    expect(() => of(options)).toThrow(message);
  });
});
