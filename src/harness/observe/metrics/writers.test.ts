// Every metric of the catalogue must have a writer. Here, a node, a client and a harness get into
// enough trouble to write all of them.

import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { CLIENT_METRICS, type MetricName, METRICS, NODE_METRICS, SHARED_METRICS } from '../../../telemetry/catalogue.ts';
import { GENERATOR_METRICS, HARNESS_METRICS, MEMBER_METRICS, RESULT_METRICS } from '../../../telemetry/harness-metrics.ts';
import { DistributedMetrics } from '../../../telemetry/metrics.ts';
import { ActorSystem } from '../../../reference/actor/system.ts';
import { NodeMetrics } from '../../../reference/node/node-metrics.ts';
import { type RunningNode, startNode } from '../../../reference/node/node.ts';
import { createClient } from '../../../reference/rpc/client.ts';
import { RpcError } from '../../../reference/rpc/errors.ts';
import { startFakeNode } from '../../../reference/rpc/testing/fake-node.ts';
import { ResourceWatch } from '../resources/resource-watch.ts';
import { buildResultPush } from '../stack/result-metrics.ts';
import { pushedResult } from '../stack/testing/pushed-result.ts';
import { type Family, parseExposition } from './exposition.ts';
import { OWN_KINDS, STREAM_KINDS } from '../../workloads/measures.ts';
import { HarnessMetrics } from './harness-metrics.ts';
import { SeriesReaders } from './series-readers.ts';

let folder: string;
const cleanup = new AsyncDisposableStack();
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-writers-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Starts to collect the metrics that are written, unless only with 0. */
function watchWriters(): () => ReadonlySet<string> {
  const collect = vi.spyOn(SeriesReaders.prototype, 'collect');
  const written: (() => string[])[] = [() => collect.mock.calls.map(([name]) => name)];
  for (const method of ['inc', 'add', 'set', 'setState', 'observe', 'collect'] as const) {
    const spy = vi.spyOn(DistributedMetrics.prototype, method);
    written.push(() => spy.mock.calls.flatMap(([name, , value]: readonly unknown[]) => (value === 0 ? [] : [name as string])));
  }
  return () => new Set(written.flatMap((names) => names()));
}

const shownBy = (families: readonly Family[]) =>
  new Set(families.map(({ name, type }) => (type === 'counter' ? `${name}_total` : name)));

const filled = (families: readonly Family[]) =>
  families.flatMap(({ name, samples }) =>
    samples.some((sample) => sample.name === `${name}_count` && sample.value !== '0') ? [name] : [],
  );

const until = <T>(check: () => T) => vi.waitFor(check, { timeout: 20_000, interval: 20 });

const open = () => Promise.resolve(undefined);

test('every metric is written by somebody, and shown by whom it is of', { tags: 'heavy', timeout: 60_000 }, async () => {
  await using stack = cleanup.move();
  const writtenNames = watchWriters();
  stack.defer(() => void vi.restoreAllMocks());

  const node = await nodeThatServes(stack);
  const client = await clientInTrouble(node.grpcPort, stack);
  const harness = await harnessOfAScenario();

  const requests = [{ count: 1, failed: 1, perSecond: 1, responseTime: { p50: 1 } }];
  const scraped = parseExposition((await harness.expose()).text);
  const pushed = [...scraped, ...buildResultPush(scraped, { ...pushedResult(), requests }, { startMs: 0, endMs: 1 })];
  const expected = {
    node: { ...NODE_METRICS, ...SHARED_METRICS },
    client: { ...CLIENT_METRICS, ...SHARED_METRICS },
    harness: { ...HARNESS_METRICS },
  };
  const shown = {
    node: shownBy(parseExposition(await (await fetch(`http://127.0.0.1:${node.httpPort}/metrics`)).text())),
    client: shownBy(parseExposition((await client.expose()).text)),
    harness: shownBy(pushed),
  };
  const missing = Object.entries(expected).flatMap(([who, metrics]) =>
    Object.keys(metrics)
      .filter((name) => !shown[who as keyof typeof shown].has(name))
      .map((name) => `${who}: ${name}`),
  );
  // The event loop and the spans of a client belong to its process.
  expect(missing.filter((each) => !/^client: distributed_(event_loop|trace_spans)/.test(each))).toEqual([]);
  const names = Object.keys(METRICS) as MetricName[];
  const written = new Set([...writtenNames(), ...filled(pushed)]);
  // Those of members and of the result exist only once they have a value, so being shown is being written.
  for (const name of Object.keys({ ...MEMBER_METRICS, ...RESULT_METRICS })) written.add(name);
  // A generator's thread cannot be spied on. test/e2e/observe/metrics.long.test.ts sees its metrics.
  expect(names.filter((name) => !written.has(name) && !(name in GENERATOR_METRICS))).toEqual([]);
});

/** A single node is a majority. It also receives events that its own actor never causes. */
async function nodeThatServes(stack: AsyncDisposableStack): Promise<RunningNode> {
  const node = await startNode({
    id: 'n1',
    clusterId: 'writers',
    listen: '127.0.0.1:0',
    http: '127.0.0.1:0',
    dataFolder: join(folder, 'n1'),
    peers: new Map(),
    secret: undefined,
    clock: systemClock,
    random: new Random(1),
    traceCounts: () => ({ exported: 3, dropped: 1 }),
    onEvent: () => {},
    onFatal: (error) => {
      throw error;
    },
  });
  stack.defer(() => node.stop());
  const post = async (query: string, more: Record<string, string> = {}) => {
    const headers = { 'content-type': 'application/json', ...more };
    const body = JSON.stringify({ query });
    const response = await fetch(`http://127.0.0.1:${node.httpPort}/query`, { method: 'POST', body, headers });
    await response.text();
    return response.status;
  };
  await until(async () => expect(await post('create table if not exists t (k)')).toBe(200));
  expect(await post('select * from t', { traceparent: 'nonsense' })).toBe(200);
  expect(await post('select * from nowhere')).toBe(400);

  const metrics = new NodeMetrics();
  stack.defer(() => metrics.close());
  // Only several nodes cause these events. src/reference/node tests that they do.
  metrics.onReplicaDiffers();
  metrics.onStoreRebuilt();
  metrics.onSent([{ type: 'append-request', entries: [] }]);
  metrics.onSnapshot({ type: 'broken', peer: 'n2', problem: 'the connection ended' });
  const actors = new ActorSystem({ onEvent: metrics.onActorEvent, onMailboxWait: metrics.onMailboxWait });
  stack.defer(async () => void (await actors.shutdown({ timeoutMs: 1_000 })));
  const fragile = actors.spawn<string>(
    () => ({
      receive() {
        throw new Error('it breaks');
      },
    }),
    { id: 'fragile', supervision: { onFailure: 'restart' } },
  );
  fragile.tell('break');
  await until(async () =>
    expect((await metrics.registry.expose()).text).toContain('distributed_actor_restarts_total{actor="fragile"} 1'),
  );
  await fragile.stop();
  fragile.tell('too late');
  await until(async () =>
    expect((await metrics.registry.expose()).text).toContain('distributed_actor_dead_letters_total{actor="fragile"} 1'),
  );
  return node;
}

/** One node serves, one is missing, one never answers, and one has no leader. */
async function clientInTrouble(port: number, stack: AsyncDisposableStack): Promise<DistributedMetrics> {
  const registry = new DistributedMetrics({ metrics: { ...CLIENT_METRICS, ...SHARED_METRICS } });
  const metrics = { registry, nameOf: (endpoint: string) => (endpoint.endsWith(`:${port}`) ? 'n1' : endpoint) };
  const good = await createClient({ endpoints: [`127.0.0.1:${port}`], metrics }).connect();
  await good.execute('select 1');
  expect((await registry.expose()).text).toContain('distributed_pool_size{pool="sessions n1"} 1');
  await good.disconnect();

  const silent = await listening(stack);
  let hasOneFailed = false;
  const lost = await startFakeNode(async () => {
    // Ends the remaining calls, which would retry until their deadline.
    if (hasOneFailed) throw new RpcError('invalid-request', 'enough');
    throw new RpcError('no-leader', 'nobody leads');
  });
  stack.defer(() => lost.close());
  const nobody = await createClient({ endpoints: [lost.endpoint], metrics, timeoutMs: 1_500 }).connect();
  // More than the retry budget allows.
  const codes = await Promise.all(
    Array.from({ length: 1_500 }, () =>
      nobody.execute('select 1').then(
        () => 'answered',
        (error: RpcError) => {
          hasOneFailed = true;
          return error.message;
        },
      ),
    ),
  );
  expect(codes.filter((message) => message.includes('the retry budget is used up')).length).toBeGreaterThan(0);
  await nobody.disconnect();

  // A silent node uses up its callers' time, and then opens the breaker.
  const endpoints = [`127.0.0.1:${port}`, `127.0.0.1:${silent}`];
  const unlucky = await createClient({ endpoints, reads: 'any', metrics, attemptTimeoutMs: 50, connectTimeoutMs: 300 }).connect();
  await until(async () => {
    await Promise.all(Array.from({ length: 20 }, () => unlucky.execute('select 1').catch(open)));
    expect((await registry.expose()).text).toMatch(/distributed_pool_timeouts_total\{pool="sessions 127[^"]+"\} [1-9]/);
  });
  await unlucky.disconnect();

  const mute = await startFakeNode(() => new Promise(() => {}));
  stack.defer(() => mute.close());
  const unheard = await createClient({ endpoints: [mute.endpoint], metrics, attemptTimeoutMs: 20, timeoutMs: 400 }).connect();
  await until(async () => {
    await Promise.all(Array.from({ length: 20 }, () => unheard.execute('select 1').catch(open)));
    expect((await registry.expose()).text).toMatch(/distributed_breaker_rejected_total\{breaker="127[^"]+"\} [1-9]/);
  });
  // A gauge is shown only while its owner lives.
  stack.defer(async () => void (await unheard.disconnect()));
  const never = new DistributedMetrics();
  never.collect('distributed_raft_term', {}, () => {
    throw new Error('closed');
  });
  await never.expose();
  return registry;
}

async function listening(stack: AsyncDisposableStack): Promise<number> {
  const server: Server = createServer(() => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  stack.defer(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function harnessOfAScenario(): Promise<HarnessMetrics> {
  const counters = { atMs: 0, bytesIn: 9, bytesForwarded: 9, bytesHeld: 1, bytesDiscarded: 0 };
  const resources = new ResourceWatch({ members: [], serviceOf: () => 'api', clock: systemClock });
  const reported = ['cpu_seconds_total', 'resident_memory_bytes', 'threads', 'open_fds', 'disk_io_bytes_total{direction="read"}'];
  resources.reported('api', 0, parseExposition(reported.map((name) => `process_${name} 1`)));
  const harness = new HarnessMetrics({
    members: () => resources.families(),
    users: () => 3,
    events: [
      { type: 'started', member: 'api', wallMs: 0 },
      { type: 'role', member: 'n1', role: 'leader', term: 1, wallMs: 1 },
      { type: 'started', member: 'n1', wallMs: 2 },
      { type: 'started', member: 'n2', wallMs: 2 },
      { type: 'exited', member: 'n2', expected: true, how: 'SIGKILL', wallMs: 3 },
    ],
    calls: () => [
      {
        from: 'api',
        to: 'db',
        protocol: 'redis',
        kind: 'statement',
        name: 'PING',
        calls: 2,
        errors: 1,
        totalMs: 3,
        minMs: 1,
        maxMs: 2,
        requestBytes: 28,
        responseBytes: 14,
      },
    ],
    loads: { registers: ['read', 'write'] },
    faults: [{ kind: 'crash', target: 'leader' }],
    phaseAt: (ms) => (ms < 100 ? 'baseline' : 'fault'),
    elapsedMs: () => 150,
    readLinks: async () => [
      {
        ...counters,
        from: 'n1',
        to: 'n2',
        connectionsOpen: 1,
        connectionsTotal: 2,
        connectionsRefused: 1,
        resets: 1,
        chunksDelayed: 2,
        chunksLost: 1,
        chunksThrottled: 0,
        closesDelayed: 0,
      },
    ],
    generators: () => ['# TYPE distributed_retry_attempts_total counter\ndistributed_retry_attempts_total{operation="read"} 3\n'],
  });
  harness.scheduled();
  harness.scheduled();
  harness.began(0);
  harness.dropped('registers');
  for (let i = 0; i < 3; i++) harness.started(50, 51);
  const read = {
    load: 'registers',
    operation: 'read',
    isRead: true,
    outcome: 'ok',
    code: undefined,
    scheduledMs: 50,
    sentMs: 51,
    atMs: 55,
  } as const;
  harness.ended(read, 'baseline');
  harness.ended({ ...read, outcome: 'fail', code: 'no-leader' }, 'baseline');
  // An operation that was not announced.
  harness.ended({ ...read, operation: 'cas' }, 'fault');
  const exchange = { waitMs: 1, connectMs: 2, firstByteMs: 4, bodyMs: 8, bytesSent: 10, bytesReceived: 200 };
  harness.requestEnded({ ...read, load: 'flow', operation: 'login', exchange });
  harness.requestEnded({ ...read, load: 'flow', operation: 'login', exchange, outcome: 'fail', code: 'HTTP_500' });
  for (const kind of [...OWN_KINDS, ...STREAM_KINDS]) harness.sampled({ load: 'flow', kind, name: 'own', value: 1, atMs: 0 });
  harness.faultBegan({ kind: 'crash', target: 'leader' });
  return harness;
}

test('the harness shows what happened, and the generators under a label of their own', async () => {
  const harness = await harnessOfAScenario();
  const { text, contentType } = await harness.expose('application/openmetrics-text');
  expect(contentType).toContain('application/openmetrics-text');
  for (const line of [
    'distributed_fault_active{kind="crash",target="leader"} 1',
    'distributed_load_phase{phase="baseline"} 0',
    'distributed_load_phase{phase="fault"} 1',
    'distributed_load_offered_total 2',
    'distributed_load_started_total 3',
    'distributed_load_in_flight 0',
    'distributed_load_dropped_total{load="registers"} 1',
    'distributed_load_operations_total{load="registers",operation="read",outcome="ok",phase="baseline"} 1',
    'distributed_load_operations_total{load="registers",operation="read",outcome="fail",phase="baseline"} 1',
    'distributed_load_operations_total{load="registers",operation="cas",outcome="ok",phase="fault"} 1',
    // At 0 before the first one, because a rate needs a value to rise from.
    'distributed_load_operations_total{load="registers",operation="write",outcome="info",phase="recovery"} 0',
    'distributed_load_response_time_seconds_count{load="registers",operation="write"} 0',
    // Only successes.
    'distributed_load_response_time_seconds_bucket{le="0.005",load="registers",operation="read"} 1',
    'distributed_load_response_time_seconds_count{load="registers",operation="read"} 1',
    'distributed_load_service_time_seconds_sum{load="registers",operation="read"} 0.004',
    'distributed_load_lag_seconds_count 3',
    'distributed_link_bytes_total{from="n1",to="n2"} 9',
    'distributed_link_held_bytes{from="n1",to="n2"} 1',
    'distributed_link_resets_total{from="n1",to="n2"} 1',
    'distributed_link_refused_total{from="n1",to="n2"} 1',
    'distributed_link_connections{from="n1",to="n2"} 1',
    'distributed_link_slowed_chunks_total{from="n1",to="n2"} 3',
    'distributed_member_role{member="api",role="up"} 1',
    'distributed_member_role{member="n1",role="leader"} 1',
    'distributed_member_role{member="n2",role="down"} 1',
    // A failure has bytes, but no times.
    'distributed_load_bytes_total{load="flow",direction="received"} 400',
    'distributed_load_exchanges_total{load="flow"} 1',
    'distributed_load_exchange_seconds_total{load="flow",part="first byte"} 0.004',
    'distributed_load_exchange_seconds_total{load="flow",part="tls"} 0',
    'distributed_retry_attempts_total{generator="1",operation="read"} 3',
  ])
    expect(text).toContain(`${line}\n`);
  const series = [...text.matchAll(/^([^#\s]\S*) /gm)].map(([, each]) => each);
  expect(series.length).toBe(new Set(series).size);
  harness.faultBegan({ kind: 'crash', target: 'leader' });
  harness.faultEnded({ kind: 'crash', target: 'leader' });
  expect((await harness.expose()).text).toContain('distributed_fault_active{kind="crash",target="leader"} 1\n');
  harness.faultEnded({ kind: 'crash', target: 'leader' });
  expect((await harness.expose()).text).toContain('distributed_fault_active{kind="crash",target="leader"} 0\n');
  harness.close();
});
