import { gzipSync } from 'node:zlib';
import { Client, compressionAlgorithms, credentials, status } from '@grpc/grpc-js';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-grpc';
import { SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { OtlpError } from '../otlp/otlp-error.ts';
import { startTraceReceiver, type TraceReceiver } from './receiver.ts';

let receiver: TraceReceiver;
let received: string[];

beforeEach(async () => {
  received = [];
  receiver = await startTraceReceiver({
    limits: { bodyBytes: 10_000 },
    onSpans: (spans) => received.push(...spans.map(({ name }) => name)) && 0,
    onSignal: (signal, body, format) => {
      if (body.toString() === 'bad') throw new OtlpError('no metrics: 100 % wrong');
      received.push(`${signal} ${format} ${body.toString()}`);
    },
  });
});
afterEach(() => receiver.close());

function call(method: string, body: string, options: object = {}) {
  const client = new Client(new URL(receiver.url).host, credentials.createInsecure(), options);
  onTestFinished(() => client.close());
  const same = (bytes: Buffer) => bytes;
  return new Promise((resolve) =>
    client.makeUnaryRequest(`/opentelemetry.proto.collector.${method}/Export`, same, same, Buffer.from(body), (error) =>
      resolve(error === null ? 'ok' : `${status[error.code]}: ${error.details}`),
    ),
  );
}

test("OpenTelemetry's exporter for gRPC delivers spans", async () => {
  const exporter = new OTLPTraceExporter({ url: new URL(receiver.url).origin });
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  for (const name of ['one', 'two']) provider.getTracer('test').startSpan(name).end();
  await provider.shutdown();
  expect(received.toSorted()).toEqual(['one', 'two']);
});

test('metrics and logs arrive unpacked, over gRPC and over HTTP at the same port', async () => {
  expect(await call('metrics.v1.MetricsService', 'a')).toBe('ok');
  expect(await call('logs.v1.LogsService', 'b', { 'grpc.default_compression_algorithm': compressionAlgorithms.gzip })).toBe('ok');
  const headers = { 'content-type': 'application/json', 'content-encoding': 'gzip' };
  const response = await fetch(new URL('/v1/metrics', receiver.url), { method: 'POST', headers, body: gzipSync('c') });
  expect(await response.text()).toBe('{}');
  expect(received).toEqual(['metrics protobuf a', 'logs protobuf b', 'metrics json c']);
});

test.each([
  ['metrics.v1.MetricsService', 'bad', /^INVALID_ARGUMENT: no metrics: 100 % wrong$/],
  ['trace.v1.TraceService', 'bad', /^INVALID_ARGUMENT: the request body is not an ExportTraceServiceRequest/],
  ['logs.v1.LogsService', 'x'.repeat(200_000), /^RESOURCE_EXHAUSTED: a request may have at most 10000 bytes/],
  ['profiles.v1.ProfilesService', '', /^UNIMPLEMENTED: there is no method/],
])('a call of %s that cannot be taken says why', async (method, body, answer) => {
  expect(await call(method, body)).toMatch(answer);
  expect(received).toEqual([]);
});
