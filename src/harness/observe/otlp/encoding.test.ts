import { fileURLToPath } from 'node:url';
import { loadSync, type MessageTypeDefinition } from '@grpc/proto-loader';
import { expect, test } from 'vitest';
import { decodeRequest, REQUEST_NAMES, type Signal } from './encoding.ts';
import { OtlpError } from './otlp-error.ts';
import { logsIn, metricsIn } from './requests.ts';

const definitions = loadSync(fileURLToPath(new URL('./otlp.proto', import.meta.url)));

function encode(signal: Signal, request: object): Buffer {
  return (definitions[`windtunnel.otlp.${REQUEST_NAMES[signal]}`] as MessageTypeDefinition<object, object>).serialize(request);
}

/** A number would round this to a multiple of 256. */
const NANOSECONDS = '1798369735123456789';

test("a span's time keeps every nanosecond", () => {
  const request = { resourceSpans: [{ scopeSpans: [{ spans: [{ startTimeUnixNano: NANOSECONDS }] }] }] };
  expect(decodeRequest('traces', encode('traces', request), 'protobuf')).toEqual(request);
});

test('a name with invalid UTF-8 does not lose its request', () => {
  const body = encode('traces', { resourceSpans: [{ scopeSpans: [{ spans: [{ name: 'caf?' }] }] }] });
  body[body.indexOf('?')] = 0xe9;
  expect(decodeRequest('traces', body, 'protobuf')).toEqual({
    resourceSpans: [{ scopeSpans: [{ spans: [{ name: 'caf\ufffd' }] }] }],
  });
});

test('a log record has its time as a number, and keeps the digits of a large integer', () => {
  const record = { timeUnixNano: NANOSECONDS, attributes: [{ key: 'order', value: { intValue: NANOSECONDS } }] };
  const [batch] = logsIn(encode('logs', { resourceLogs: [{ scopeLogs: [{ logRecords: [record] }] }] }), 'protobuf');
  expect(batch?.items).toMatchObject([{ timeUnixNano: Number(NANOSECONDS), attributes: new Map([['order', NANOSECONDS]]) }]);
});

test('the 64-bit integers of metrics become numbers', () => {
  const metrics = [
    { gauge: { dataPoints: [{ asInt: -7 }] } },
    { histogram: { dataPoints: [{ count: 2 ** 40, bucketCounts: [0, 2 ** 40] }] } },
  ];
  const [batch] = metricsIn(encode('metrics', { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] }), 'protobuf');
  expect(batch?.items).toMatchObject(metrics);
});

test.each(['traces', 'metrics', 'logs'] as const)('a truncated request with %s is an error of the sender', (signal) => {
  const decode = (): unknown => decodeRequest(signal, Buffer.from([0x0a, 0x05, 0x0a]), 'protobuf');
  expect(decode).toThrow(OtlpError);
  expect(decode).toThrow(`not an ${REQUEST_NAMES[signal]} in protobuf (3 bytes)`);
});
