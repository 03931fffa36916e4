import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { checkDestination } from './destination-check.ts';
import { openCollector } from './testing/collector.ts';
import { parseTraceDestination } from './trace-destination.ts';

const check = (destination: string) => checkDestination(parseTraceDestination(destination, {}));

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
}

test('where spans are taken they can go', async () => {
  const { bodies, origin } = await openCollector(200);
  await check(`otlp=${origin}`);
  await check(`jaeger=${origin}`);
  expect(bodies).toHaveLength(2);
  const agent = createSocket('udp4');
  onTestFinished(() => void agent.close());
  agent.bind(0, '127.0.0.1');
  await once(agent, 'listening');
  await check(`jaeger=udp://127.0.0.1:${agent.address().port}`);
});

test('where nobody listens they cannot, and the error says which port is usual', async () => {
  const port = await freePort();
  await expect(check(`otlp=http://127.0.0.1:${port}`)).rejects.toThrow(
    new RegExp(
      String.raw`^no traces can be sent to otlp=http://127.0.0.1:${port}/v1/traces: .*ECONNREFUSED.*4318 \(4317 is for gRPC\)`,
    ),
  );
  await expect(check(`jaeger=http://127.0.0.1:${port}`)).rejects.toThrow(/ECONNREFUSED.*14268/);
  await expect(check(`jaeger=udp://127.0.0.1:${port}`)).rejects.toThrow(/ECONNREFUSED.*6832/);
  await expect(check('file=/no/such/folder/spans.jsonl')).rejects.toThrow('ENOENT');
});

test('a server that does not speak HTTP, or knows no such path, is not taken for a collector', async () => {
  // A gRPC server does this: it begins with HTTP/2 frames.
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () => socket.end(Buffer.alloc(9, 4))));
  onTestFinished(() => void server.close());
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  await expect(check(`otlp=http://127.0.0.1:${(server.address() as AddressInfo).port}`)).rejects.toThrow(/4317 is for gRPC/);
  const { origin } = await openCollector(404);
  await expect(check(`otlp=${origin}`)).rejects.toThrow('Not Found');
});

test("a server that answers with a web page, as Jaeger's port 16686 does, is not taken for a collector", async () => {
  const { origin } = await openCollector(200, {
    type: 'text/html; charset=utf-8',
    body: '<!doctype html>\n<title>Jaeger UI</title>',
  });
  await expect(check(`otlp=${origin}`)).rejects.toThrow(/the response is a web page; .*port 4318/);
  await expect(check(`jaeger=${origin}`)).rejects.toThrow(/the response is a web page; .*port 14268/);
});

test.each([
  { type: 'application/json', body: '{"partialSuccess":{}}' },
  { type: 'text/html', body: '' },
])('a collector may answer with $type, if that is no web page', async (answer) => {
  const { origin } = await openCollector(200, answer);
  await expect(check(`otlp=${origin}`)).resolves.toBeUndefined();
  await expect(check(`jaeger=${origin}`)).resolves.toBeUndefined();
});
