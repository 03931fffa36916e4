import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js';
import { describe, expect, onTestFinished, test } from 'vitest';
import { closeNow, listen } from '../../../runtime/listen.ts';
import { ProtobufWriter } from '../../../telemetry/protobuf-writer.ts';
import { readOpenTelemetrySettings } from '../../k6/push-settings.ts';
import { openOpenTelemetry } from './opentelemetry.ts';

type Respond = (body: Buffer) => Buffer;

function serveHttp(respond: Respond): Promise<number> {
  const server = createServer((request, response) => void buffer(request).then((body) => response.end(respond(body))));
  onTestFinished(() => closeNow(server));
  return listen(server);
}

function serveGrpc(respond: Respond): Promise<number> {
  const server = new Server();
  const handle: handleUnaryCall<Buffer, Buffer> = ({ request }, done) => done(null, respond(request));
  const same = (bytes: Buffer): Buffer => bytes;
  server.register('/opentelemetry.proto.collector.metrics.v1.MetricsService/Export', handle, same, same, 'unary');
  onTestFinished(() => server.forceShutdown());
  return promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure());
}

describe.each([
  ['http/protobuf', serveHttp],
  ['grpc', serveGrpc],
])('over %s', (protocol, serve) => {
  test.each([
    [0, []],
    [3, [expect.stringMatching(/lacks the totals: the receiver rejected 3 points: too old/)]],
  ])('a push has the resource attributes, and the notes tell of %i rejected points', async (rejected, notes) => {
    const bodies: string[] = [];
    const port = await serve((body) => {
      bodies.push(body.toString('latin1'));
      return Buffer.from(new ProtobufWriter(64).begin(1).integer(1, rejected).text(2, 'too old').end().finish());
    });
    const settings = readOpenTelemetrySettings(
      { K6_OTEL_EXPORTER_PROTOCOL: protocol },
      { OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${port}`, OTEL_RESOURCE_ATTRIBUTES: 'team=tea%20shop' },
    );
    const output = await openOpenTelemetry(settings, { metrics: { orders: { type: 'counter', contains: 'default' } } });
    output.add([['orders', 0, 1, {}]]);
    await output.close?.();
    expect(output.notes()).toEqual(notes);
    expect(bodies).toEqual([expect.stringMatching(/team.*tea shop.*orders/s)]);
  });
});

test.each([
  ['k6', {}],
  ['a', { OTEL_RESOURCE_ATTRIBUTES: 'service.name=a' }],
  ['b', { OTEL_RESOURCE_ATTRIBUTES: 'service.name=a', OTEL_SERVICE_NAME: 'b' }],
  ['c', { OTEL_SERVICE_NAME: 'b', K6_OTEL_SERVICE_NAME: 'c' }],
])('the service is named %s with %j', (name, variables) => {
  expect(readOpenTelemetrySettings(variables, variables).resource).toEqual({ 'service.name': name });
});
