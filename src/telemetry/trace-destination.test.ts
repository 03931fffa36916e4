// Trace destinations: how they are parsed, and that independent code can read each exporter's
// output.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { SpanExport } from './span-export.ts';
import { exportSpans, outgoingSpan, resourceOf } from './readable-span.ts';
import type { Span } from './span.ts';
import { openCollector } from './testing/collector.ts';
import { spanIdOf, spanOf, traceIdOf } from './testing/spans.ts';
import { ThriftReader, type ThriftStruct } from './testing/thrift.ts';
import {
  createExporter,
  formatTraceDestination,
  parseTraceDestination,
  shownDestination,
  type TraceDestination,
  traceDestinationOf,
} from './trace-destination.ts';

test.each<[string, TraceDestination]>([
  ['otlp', { kind: 'otlp', url: 'http://127.0.0.1:4318/v1/traces' }],
  ['otlp=http://collector:4318', { kind: 'otlp', url: 'http://collector:4318/v1/traces' }],
  ['otlp=https://collector/own/path', { kind: 'otlp', url: 'https://collector/own/path' }],
  ['jaeger', { kind: 'jaeger', url: 'http://127.0.0.1:14268/api/traces' }],
  ['jaeger=http://jaeger:14268', { kind: 'jaeger', url: 'http://jaeger:14268/api/traces' }],
  ['jaeger=udp://agent', { kind: 'jaeger-udp', host: 'agent', port: 6_832 }],
  ['jaeger=udp://agent:7000', { kind: 'jaeger-udp', host: 'agent', port: 7_000 }],
  ['file=/tmp/spans.jsonl', { kind: 'file', path: '/tmp/spans.jsonl' }],
])('%s', (text, destination) => {
  expect(parseTraceDestination(text, {})).toEqual(destination);
  expect(parseTraceDestination(formatTraceDestination(destination), {})).toEqual(destination);
});

test.each([
  ['zipkin=http://127.0.0.1', "'zipkin=http://127.0.0.1' is not a destination"],
  ['otlp=collector:4318', "'collector:4318' is not an http:// or https:// address"],
  ['otlp=', "'' is not an address"],
  ['jaeger=ftp://host', "'ftp://host' is not an http:// or https:// address"],
  ['file', 'a file needs a path'],
  // Jaeger would silently discard everything on that port.
  ['jaeger=udp://agent:6831', 'sends the binary one: use port 6832'],
])('%s is refused', (text, message) => {
  expect(() => parseTraceDestination(text, {})).toThrow(message);
});

test('the environment of OpenTelemetry says where to, and never silently nowhere', () => {
  expect(traceDestinationOf({})).toBeUndefined();
  expect(traceDestinationOf({ OTEL_TRACES_EXPORTER: 'none' })).toBe('off');
  expect(traceDestinationOf({ OTEL_TRACES_EXPORTER: 'jaeger' })).toEqual({
    kind: 'jaeger',
    url: 'http://127.0.0.1:14268/api/traces',
  });
  expect(traceDestinationOf({ OTEL_TRACES_EXPORTER: 'jaeger', OTEL_EXPORTER_JAEGER_ENDPOINT: 'http://j:1/api/traces' })).toEqual({
    kind: 'jaeger',
    url: 'http://j:1/api/traces',
  });
  expect(traceDestinationOf({ OTEL_TRACES_EXPORTER: 'jaeger', OTEL_EXPORTER_JAEGER_AGENT_HOST: 'j' })).toEqual({
    kind: 'jaeger-udp',
    host: 'j',
    port: 6_832,
  });
  expect(traceDestinationOf({ OTEL_TRACES_EXPORTER: 'otlp', OTEL_EXPORTER_OTLP_ENDPOINT: 'http://o:4318/base/' })).toEqual({
    kind: 'otlp',
    url: 'http://o:4318/base/v1/traces',
  });
  expect(traceDestinationOf({ OTEL_TRACES_EXPORTER: 'otlp', OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://o:1/x' })).toEqual({
    kind: 'otlp',
    url: 'http://o:1/x',
  });
});

test('an endpoint for traces without a path reaches nodes as it is', () => {
  const destination = parseTraceDestination('otlp', { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://o:1' });
  expect(parseTraceDestination(formatTraceDestination(destination), {})).toEqual({ kind: 'otlp', url: 'http://o:1/' });
});

test('messages about a destination have no credentials', () => {
  const destination = parseTraceDestination('otlp=http://me:hunter22@o/v1/traces?key=abcdef', {});
  expect(shownDestination(destination)).toBe('otlp=http://***@o/v1/traces?key=***');
  expect(() => parseTraceDestination('otlp=ftp://me:hunter22@o', {})).toThrow("'otlp=ftp://***@o': 'ftp://***@o' is not");
});

test("the exporter follows OTLP's variables, and those for traces override the general ones", async () => {
  const answer = { type: 'application/json', body: '{"partialSuccess":{"rejectedSpans":"2"}}' };
  const { origin, bodies, headers } = await openCollector(200, answer);
  const variables = {
    PROTOCOL: 'grpc',
    TRACES_PROTOCOL: 'HTTP/JSON',
    COMPRESSION: 'GZIP',
    TRACES_COMPRESSION: '',
    TIMEOUT: '0',
    HEADERS: 'authorization=Basic%20YQ==, team = a',
    TRACES_HEADERS: 'team=b%2Cc',
  };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(`OTEL_EXPORTER_OTLP_${name}`, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const exporter = await createExporter({ kind: 'otlp', url: `${origin}/v1/traces` });
  await expect(exportSpans(exporter, [])).rejects.toMatchObject({ count: 2 });
  await exporter.shutdown();
  expect(headers).toMatchObject([{ 'content-type': 'application/json', authorization: 'Basic YQ==', team: 'b,c' }]);
  expect(JSON.parse(gunzipSync(bodies[0] ?? '').toString())).toEqual({ resourceSpans: [] });
});

const TRACE = '0123456789abcdeffedcba9876543210';
const RESOURCE = { 'service.name': 'windtunnel-node', 'service.instance.id': 'n1' };

/** A trace of three nested spans with a link, an event and an error. */
const SPANS: readonly Span[] = [
  spanOf({ name: 'client.execute', kind: 'client', traceId: TRACE, spanId: spanIdOf(1), parentSpanId: undefined }),
  spanOf({
    name: 'raft.quorum',
    traceId: TRACE,
    spanId: spanIdOf(2),
    parentSpanId: spanIdOf(1),
    links: [{ traceId: traceIdOf(0x99), spanId: spanIdOf(0x77) }],
    events: [{ name: 'sent again', timeMs: 1_700_000_000_001, attributes: { peer: 'n2' } }],
  }),
  spanOf({ name: 'store.read', traceId: TRACE, spanId: 'fedcba9876543210', parentSpanId: spanIdOf(1), error: 'sql-error' }),
];

async function deliver(destination: TraceDestination): Promise<void> {
  const sender = new SpanExport({ exporter: await createExporter(destination), resource: RESOURCE });
  sender.add(SPANS);
  await sender.close(10_000);
  expect(sender.counts).toEqual({ exported: SPANS.length, dropped: 0 });
}

function tagsOf(list: unknown): Record<string, unknown> {
  const tags = list as readonly ThriftStruct[];
  // The second field names the field with the value: text, double, bool or long.
  return Object.fromEntries(tags.map((tag) => [tag.get(1), tag.get(3 + (tag.get(2) as number))]));
}

/** Field numbers come from jaeger.thrift. */
function expectWholeTrace(batches: readonly ThriftStruct[]): void {
  for (const process of batches.map((batch) => batch.get(1) as ThriftStruct)) {
    expect(process.get(1)).toBe('windtunnel-node');
    expect(tagsOf(process.get(2))).toEqual({ 'service.instance.id': 'n1' });
  }
  const spans = batches.flatMap((batch) => batch.get(2) as readonly ThriftStruct[]);
  expect(spans.map((span) => span.get(5))).toEqual(SPANS.map(({ name }) => name));
  for (const span of spans) {
    expect(span.get(1)).toBe(BigInt.asIntN(64, 0xfedcba9876543210n));
    expect(span.get(2)).toBe(0x0123456789abcdefn);
    expect(span.get(8)).toBe(1_700_000_000_000_250n);
    expect(span.get(9)).toBe(3_250n);
    expect(tagsOf(span.get(10))).toMatchObject({ 'windtunnel.node.id': 'n1' });
  }
  const [root, quorum, read] = spans as [ThriftStruct, ThriftStruct, ThriftStruct];
  expect([root.get(3), root.get(4)]).toEqual([1n, 0n]);
  expect([quorum.get(3), quorum.get(4)]).toEqual([2n, 1n]);
  expect([read.get(3), read.get(4)]).toEqual([BigInt.asIntN(64, 0xfedcba9876543210n), 1n]);
  const [link] = quorum.get(6) as readonly [ThriftStruct];
  expect([link.get(2), link.get(3), link.get(4)]).toEqual([0x99n, 0n, 0x77n]);
  const [log] = quorum.get(11) as readonly [ThriftStruct];
  expect(log.get(1)).toBe(1_700_000_000_001_000n);
  expect(tagsOf(log.get(2))).toEqual({ event: 'sent again', peer: 'n2' });
  expect(tagsOf(root.get(10))).toMatchObject({ 'span.kind': 'client' });
  expect(tagsOf(read.get(10))).toMatchObject({ error: true, 'otel.status_description': 'sql-error' });
}

test('a whole trace as Thrift over HTTP, as a Jaeger collector takes it', async () => {
  const { bodies, types, origin } = await openCollector(200);
  await deliver(parseTraceDestination(`jaeger=${origin}`, {}));
  expect(new Set(types)).toEqual(new Set(['application/x-thrift']));
  const batches = bodies.map((body) => {
    const reader = new ThriftReader(body);
    const batch = reader.struct();
    expect(reader.atEnd).toBe(true);
    return batch;
  });
  expectWholeTrace(batches);
});

test('a whole trace as Thrift over UDP, as a Jaeger agent takes it', async () => {
  const agent = createSocket('udp4');
  onTestFinished(() => {
    agent.close();
  });
  const packets: Buffer[] = [];
  agent.on('message', (packet) => packets.push(packet));
  agent.bind(0, '127.0.0.1');
  await once(agent, 'listening');
  await deliver(parseTraceDestination(`jaeger=udp://127.0.0.1:${agent.address().port}`, {}));
  while (packets.length < 2) await once(agent, 'message');
  const batches = packets.map((packet) => {
    const { name, arguments: words } = new ThriftReader(packet).message();
    expect(name).toBe('emitBatch');
    return words.get(1) as ThriftStruct;
  });
  // The last one only tests whether anybody listens.
  expect(batches.pop()?.get(2)).toEqual([]);
  expectWholeTrace(batches);
});

test('Jaeger gets the spans of each service under its own name', async () => {
  const { bodies, origin } = await openCollector(200);
  const exporter = await createExporter(parseTraceDestination(`jaeger=${origin}`, {}));
  const spans = ['api', 'db', 'api'].map((service) => outgoingSpan(spanOf({}), resourceOf({ 'service.name': service })));
  await exportSpans(exporter, spans);
  await exportSpans(exporter, []);
  await exporter.shutdown();
  const batches = bodies.map((body) => new ThriftReader(body).struct());
  const counts = batches.map((batch) => [
    (batch.get(1) as ThriftStruct).get(1),
    (batch.get(2) as readonly ThriftStruct[]).length,
  ]);
  expect(Object.fromEntries(counts)).toEqual({ api: 2, db: 1, windtunnel: 0 });
});

test('what a collector refuses is counted as dropped', async () => {
  const { origin } = await openCollector(500);
  for (const destination of [`jaeger=${origin}`, `otlp=${origin}/nowhere`]) {
    const exporter = await createExporter(parseTraceDestination(destination, {}));
    const sender = new SpanExport({ exporter, resource: RESOURCE });
    sender.add(SPANS);
    await sender.flush();
    expect(sender.counts, destination).toMatchObject({ exported: 0, dropped: SPANS.length });
    expect(sender.counts.problem).not.toBe('');
    await sender.close(1_000);
  }
});

test('the spans that a collector rejects from a batch are counted as dropped, and the others as exported', async () => {
  // ExportTraceServiceResponse { partial_success { rejected_spans: 1, error_message: 'too old' } }
  const body = Buffer.from('\x0a\x0b\x08\x01\x12\x07too old', 'latin1');
  const { origin } = await openCollector(200, { type: 'application/x-protobuf', body });
  const exporter = await createExporter(parseTraceDestination(`otlp=${origin}`, {}));
  const sender = new SpanExport({ exporter, resource: RESOURCE });
  sender.add(SPANS);
  await sender.close(60_000);
  expect(sender.counts).toEqual({ exported: SPANS.length - 1, dropped: 1, problem: 'the collector rejected spans: too old' });
});

test('over UDP, spans for which nobody listens are lost, and so is one that is too large; others arrive', async () => {
  const agent = createSocket('udp4');
  agent.bind(0, '127.0.0.1');
  await once(agent, 'listening');
  const { port } = agent.address();
  const exporter = await createExporter({ kind: 'jaeger-udp', host: '127.0.0.1', port });
  const sender = new SpanExport({ exporter, resource: RESOURCE, batch: 10 });
  const many = Array.from({ length: 20 }, (_, at) =>
    spanOf({ spanId: spanIdOf(at + 1), attributes: { text: 'x'.repeat(20_000) } }),
  );
  sender.add(many);
  await sender.flush();
  expect(sender.counts).toEqual({ exported: 20, dropped: 0 });
  sender.add([spanOf({ attributes: { text: 'x'.repeat(70_000) } })]);
  await sender.flush();
  expect(sender.counts).toMatchObject({ exported: 20, dropped: 1, problem: expect.stringContaining('is larger than') });
  agent.close();
  await once(agent, 'close');
  sender.add(many);
  await sender.close(5_000);
  expect(sender.counts).toMatchObject({ exported: 20, dropped: 21, problem: expect.stringContaining('ECONNREFUSED') });
});

test('a whole trace as lines of OTLP in JSON', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'windtunnel-traces-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'spans.jsonl');
  await deliver({ kind: 'file', path });
  await deliver({ kind: 'file', path });
  const lines = (await readFile(path, 'utf8')).trimEnd().split('\n');
  expect(lines).toHaveLength(2);
  const { resourceSpans } = JSON.parse(lines[1] as string) as {
    resourceSpans: { scopeSpans: { spans: Record<string, unknown>[] }[] }[];
  };
  const spans = resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans));
  expect(spans.map(({ name, traceId, spanId }) => ({ name, traceId, spanId }))).toEqual(
    SPANS.map(({ name, traceId, spanId }) => ({ name, traceId, spanId })),
  );
  expect(spans[1]).toMatchObject({ parentSpanId: spanIdOf(1), startTimeUnixNano: '1700000000000250000' });
});

test('long lines of several exporters do not mix in one file', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'windtunnel-spans-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'spans.jsonl');
  const spans = [outgoingSpan(spanOf({ name: 'x'.repeat(3 << 20) }), resourceOf({}))];
  const exporters = await Promise.all([1, 2, 3].map(() => createExporter({ kind: 'file', path })));
  await Promise.all(exporters.map((exporter) => exportSpans(exporter, spans)));
  const lines = (await readFile(path, 'utf8')).trim().split('\n');
  expect([lines.length, new Set(lines).size]).toEqual([3, 1]);
});
