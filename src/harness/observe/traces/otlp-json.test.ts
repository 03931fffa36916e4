import { JsonTraceSerializer } from '@opentelemetry/otlp-transformer';
import { expect, test } from 'vitest';
import { readableSpan } from '../../../telemetry/readable-span.ts';
import { encodeJson, outgoingSpans } from './otlp-json.ts';
import type { ReceivedSpan } from './received-span.ts';

const traceId = '0af7651916cd43dd8448eb211c80319c';
const span = (spanId: string, service: string, more: Partial<ReceivedSpan> = {}): ReceivedSpan => ({
  traceId,
  spanId: spanId.repeat(16),
  name: 'GET "/é"',
  kind: 'client',
  startMs: 1_798_500_000_000 + 0.1234,
  endMs: 1_798_500_001_999 + 0.9996,
  attributes: { text: 'a\n', whole: -3, fraction: 0.25, yes: true },
  service,
  instance: service,
  resource: { 'service.name': service },
  scope: 'windtunnel',
  ...more,
});

test("the JSON equals that of OpenTelemetry's serializer, without its counts of zero", () => {
  const spans = [
    span('1', 'api', { random: true }),
    span('2', 'db', { parentSpanId: '1'.repeat(16), kind: 'server', error: 'refused' }),
    span('3', 'api', { scope: 'pg', kind: 'internal', links: [{ traceId, spanId: '2'.repeat(16) }] }),
    span('4', 'api', { kind: 'consumer', events: [{ name: 'exception', timeMs: 0, attributes: { line: 7 } }] }),
  ];
  const theirs = Buffer.from(JsonTraceSerializer.serializeRequest(outgoingSpans(spans).map(readableSpan)) ?? []).toString();
  expect(JSON.parse(encodeJson(spans))).toEqual(
    JSON.parse(theirs, (key, value: unknown) => (key.startsWith('dropped') && value === 0 ? undefined : value)),
  );
});
