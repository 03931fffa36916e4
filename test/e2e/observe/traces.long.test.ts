// Traces end to end. The trace of a write is complete across processes, kept traces explain the
// slowest requests, sent traces arrive, and lost ones are reported.

import { readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import type { Fault } from '../../../src/harness/scenario/scenario.ts';
import { type AssembledTrace, SpanChildren, spanTitle } from '../../../src/harness/observe/traces/assembly.ts';
import { kindOf, type ReceivedSpan } from '../../../src/harness/observe/traces/received-span.ts';
import { assemble } from '../../../src/harness/observe/traces/assembly.ts';
import { readTraces } from '../../../src/harness/observe/traces/trace-file.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { closeNow, listen } from '../../../src/runtime/listen.ts';
import { type SpanName, SPANS } from '../../../src/telemetry/catalogue.ts';
import { openCollector } from '../../../src/telemetry/testing/collector.ts';
import { ThriftReader, type ThriftStruct } from '../../../src/telemetry/testing/thrift.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { ALLOW_OUTAGES } from '../../../src/cli/testing/outages.ts';

const TIMEOUT_MS = 120_000;
/**
 * Largest difference between the clocks of processes, which read the wall clock only at their
 * start.
 */
const CLOCKS_MS = 25;

const PROTO = join(import.meta.dirname, '../../../src/reference/rpc/query.proto');

const folder = scenarioFolder('traces');

async function run(options: {
  seconds?: number;
  /** Default 3. One starts faster. */
  nodes?: number;
  /** Replaces the checked workloads on our own nodes. */
  loads?: string;
  /** One more load beside the checked workloads. */
  extraLoad?: string;
  faults?: readonly Fault[];
  flags?: readonly string[];
  env?: Record<string, string>;
}) {
  const { seconds = 4, nodes = 3, faults = [], flags = [], env = {}, extraLoad = '' } = options;
  const duration = `${seconds}s`;
  const {
    loads = `{
        registers: { executor: 'constant-vus', vus: 2, duration: '${duration}', workload: { kind: 'registers', keys: 5 } },
        elements: { executor: 'constant-vus', vus: 2, duration: '${duration}', workload: { kind: 'set' } },
        ${extraLoad}
      }`,
  } = options;
  // The trace of a request that times out is kept, and has no response. A stall must not cause one.
  const path = folder.writeOwn(
    `system: { kind: 'reference', nodes: ${nodes} }, warmup: '1s', warmupLimit: '1s', recovery: '1s', operationTimeout: '20s', loads: ${loads}, faults: ${JSON.stringify(faults)},
      thresholds: ${JSON.stringify(ALLOW_OUTAGES)}`,
  );
  const results = join(folder.path, 'results');
  const running = folder.start(['run', path, '--results', results, ...flags], { env });
  const { code } = await running.ended;
  const [only = 'no result'] = readdirSync(folder.path).includes('results') ? readdirSync(results) : [];
  const [result] = only === 'no result' ? [] : (await readRun(join(results, only))).scenarios;
  const { traces } = result ?? {};
  const printed = running.out() + running.err();
  const kept = async () => {
    const spans = await readTraces(join(results, only, traces?.file ?? 'no file of traces'));
    const kept = (traces?.list ?? []).filter(({ traceId }) => spans.has(traceId));
    return kept.map(({ traceId }) => assemble(traceId, spans.get(traceId)));
  };
  return { code, id: only, result, traces, printed, kept };
}

/** Checks that every span lies within its parent, as far as clocks can tell. */
function expectSane({ spans }: AssembledTrace): void {
  const byId = new Map(spans.map((span) => [span.spanId, span]));
  expect(spans.filter(({ parentSpanId }) => parentSpanId === undefined)).toHaveLength(1);
  for (const span of spans) {
    expect(span.endMs).toBeGreaterThanOrEqual(span.startMs);
    if (span.parentSpanId === undefined) continue;
    const parent = byId.get(span.parentSpanId);
    expect(parent, `the parent of ${spanTitle(span)}`).toBeDefined();
    expect(span.startMs, `${spanTitle(span)} in ${parent && spanTitle(parent)}`).toBeGreaterThanOrEqual(
      (parent?.startMs ?? 0) - CLOCKS_MS,
    );
  }
}

function ofKind(spans: readonly ReceivedSpan[], kind: SpanName): ReceivedSpan[] {
  return spans.filter((span) => kindOf(span) === kind);
}

/** Returns all attributes of each kind of span. */
function attributesOf(traces: readonly AssembledTrace[]): Map<SpanName | undefined, Set<string>> {
  const seen = new Map<SpanName | undefined, Set<string>>();
  for (const span of traces.flatMap(({ spans }) => spans)) {
    const known = seen.get(kindOf(span)) ?? new Set<string>();
    seen.set(kindOf(span), known);
    for (const attribute of Object.keys(span.attributes)) known.add(attribute);
  }
  return seen;
}

test(
  'a trace of a write is whole, from the schedule to the disks that it waited for; the slowest requests are explained',
  async () => {
    const env = { OTEL_SERVICE_NAME: 'checkout-load', OTEL_RESOURCE_ATTRIBUTES: 'deployment.environment.name=staging' };
    // A scan waits for a reader, which a lookup of a register does not.
    const extraLoad = `scans: { executor: 'constant-vus', vus: 1, duration: '4s',
      workload: { kind: 'sql', statements: [{ sql: "select count(*) from json_each('[1, 2]')" }] } }`;
    const { code, id, result, traces, printed, kept } = await run({ env, extraLoad });
    expect(code, printed).toBe(0);
    expect(traces, printed).toMatchObject({ incomplete: 0, spansDropped: 0, spansLost: 0 });
    expect(result?.verdicts.explained).toBe('complete');
    const all = await kept();
    expect(all.length).toBeGreaterThan(10);
    for (const trace of all) {
      expect(trace.missing).toEqual([]);
      expectSane(trace);
    }
    // Every span has all its attributes, except those about failures, waiting, think time and HTTP.
    const seen = attributesOf(all);
    const UNLUCKY = /^error\.type$|^http\.|^url\.|pool\.waiting$|^windtunnel\.(fault|paused_ms)$/;
    for (const [kind, { attributes }] of Object.entries(SPANS)) {
      // Only exported traces have waits, which jaeger.long.test.ts reads.
      if (kind === 'http.request' || kind === 'grpc.call' || kind === 'load.wait') continue;
      const expected = Object.keys(attributes).filter((attribute) => !UNLUCKY.test(attribute));
      expect([...(seen.get(kind as SpanName) ?? [])], kind).toEqual(expect.arrayContaining(expected));
    }
    const writes = all.filter(({ spans }) => ofKind(spans, 'raft.quorum').length === 1);
    expect(writes.length).toBeGreaterThan(0);
    for (const { root, spans } of writes) {
      expect(root).toMatchObject({
        name: expect.stringMatching(/^(write|cas|add) (registers|elements)$/),
        service: 'checkout-load',
        instance: 'g1',
        resource: { 'deployment.environment.name': 'staging' },
        attributes: { 'windtunnel.run': id, 'windtunnel.scenario': folder.scenario },
      });
      const children = new SpanChildren(spans);
      const below = (span: ReceivedSpan | undefined, kind: SpanName) => (span ? ofKind(children.of(span), kind) : []);
      const [execute] = below(root, 'client.execute');
      const attempt = below(execute, 'retry.attempt').at(-1);
      const [server] = below(attempt, 'rpc.server');
      expect(server).toMatchObject({ service: 'windtunnel-node', resource: { 'deployment.environment.name': 'staging' } });
      const [quorum] = below(server, 'raft.quorum');
      const replications = below(quorum, 'raft.replicate');
      const appends = [...below(quorum, 'raft.append'), ...replications.flatMap((span) => below(span, 'raft.append'))];
      // Durable on a majority of three disks. Both followers may be faster than the leader.
      expect(appends.length).toBeGreaterThanOrEqual(2);
      expect(appends.map(({ instance }) => instance).toSorted()).toEqual(
        String(quorum?.attributes['windtunnel.raft.durable_on']).split(',').toSorted(),
      );
      // Nobody waited for work that ended later.
      for (const span of [...replications, ...below(quorum, 'raft.append')])
        expect(span.endMs).toBeLessThanOrEqual(quorum?.endMs ?? 0);
    }
    expect(traces?.criticalPaths.at(-1)?.shares.length).toBeGreaterThan(0);
  },
  TIMEOUT_MS,
);

test(
  'a fault is named by the requests that it met, with when it began or ended meanwhile',
  { tags: 'nightly', timeout: TIMEOUT_MS },
  async () => {
    const faults: Fault[] = [{ kind: 'pause', target: 'leader', at: '3s', duration: '1s' }];
    // Requests that the pause holds may end just before its end is recorded. One of these is always
    // under way, and they are so few that all are kept.
    const server = createServer((_, response) => systemClock.schedule(700, () => response.end()));
    onTestFinished(() => closeNow(server));
    const extraLoad = `slow: { executor: 'constant-vus', vus: 1, duration: '7s',
      workload: { kind: 'http', url: 'http://127.0.0.1:${await listen(server)}/' } }`;
    const { code, printed, traces, kept } = await run({ seconds: 5, faults, extraLoad });
    expect(code, printed).toBe(0);
    const roots = (await kept()).flatMap(({ root }) => root ?? []);
    const phases = new Map(traces?.list.map(({ traceId, phase }) => [traceId, phase]));
    for (const { traceId, attributes } of roots) expect(attributes['windtunnel.phase']).toBe(phases.get(traceId));
    const met = roots.filter(({ attributes }) => attributes['windtunnel.fault'] !== undefined);
    expect(new Set(met.map(({ attributes }) => attributes['windtunnel.fault']))).toEqual(new Set(['pause leader']));
    const events = met.flatMap(({ events: own = [] }) => own);
    expect(new Set(events.map(({ name }) => name))).toEqual(new Set(['fault begins', 'fault ends']));
    expect(events[0]?.attributes).toEqual({ 'windtunnel.fault': 'pause leader' });
    const before = roots.filter(({ attributes }) => attributes['windtunnel.phase'] === 'warmup');
    expect(before.length).toBeGreaterThan(0);
    expect(before.every((root) => !met.includes(root))).toBe(true);
  },
);

test(
  'with OTEL_TRACES_EXPORTER=jaeger a Jaeger collector gets the sampled traces and those of the slowest requests, as Thrift',
  async () => {
    const { bodies, origin } = await openCollector(202);
    const env = { OTEL_TRACES_EXPORTER: 'jaeger', OTEL_EXPORTER_JAEGER_ENDPOINT: `${origin}/api/traces` };
    // The same number of requests on any machine, and far more than are kept.
    const loads = `{ elements: { executor: 'constant-arrival-rate', rate: 200, duration: '3s', preAllocatedVUs: 600, workload: { kind: 'set' } } }`;
    const { code, result, traces, printed } = await run({ nodes: 1, loads, env, flags: ['--sample', '0.2'] });
    expect(code, printed).toBe(0);
    expect(traces?.spansLost, printed).toBe(0);
    const batches = bodies.map((body) => new ThriftReader(body).struct());
    const spans = batches.flatMap((batch) =>
      (batch.get(2) as readonly ThriftStruct[]).map((span) => ({
        service: (batch.get(1) as ThriftStruct).get(1),
        trace: [span.get(2), span.get(1)]
          .map((word) =>
            BigInt.asUintN(64, word as bigint)
              .toString(16)
              .padStart(16, '0'),
          )
          .join(''),
        id: span.get(3) as bigint,
        parent: span.get(4) as bigint,
        name: span.get(5) as string,
      })),
    );
    // Each trace is one request and appears once.
    const roots = spans.filter(({ parent }) => parent === 0n).map(({ trace }) => trace);
    expect(new Set(roots).size).toBe(roots.length);
    expect(new Set(spans.map(({ trace }) => trace))).toEqual(new Set(roots));
    const kept = (traces?.list ?? []).map(({ traceId }) => traceId);
    expect(roots).toEqual(expect.arrayContaining(kept));
    const share = (roots.length - kept.length) / ((result?.totals.started ?? 0) - kept.length);
    expect(share).toBeGreaterThan(0.08);
    expect(share).toBeLessThan(0.35);
    const ids = new Set(spans.map(({ trace, id }) => `${trace} ${id}`));
    expect(ids.size).toBe(spans.length);
    for (const { trace, parent, name } of spans)
      if (parent !== 0n) expect(ids.has(`${trace} ${parent}`), `the parent of ${name}`).toBe(true);
    expect(new Set(spans.map(({ service }) => service))).toEqual(new Set(['windtunnel', 'windtunnel-node']));
  },
  TIMEOUT_MS,
);

test(
  'HTTP requests are HTTP spans, those of a load and those of a client, and what the server is told belongs below them',
  async () => {
    const told = new Map<string, string>();
    const items: string[] = [];
    const server = createServer((request, response) => {
      const [, traceId = '', spanId = ''] = String(request.headers['traceparent']).split('-');
      told.set(traceId, spanId);
      void text(request).then((body) => {
        if (request.method === 'POST') items.push(body);
        response.writeHead(request.url === '/none' ? 503 : 200).end(request.url === '/all' ? `[${items.join()}]` : '{}');
      });
    });
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const load = (workload: string) => `{ executor: 'shared-iterations', vus: 1, iterations: 50, workload: ${workload} }`;
    const { code, printed, kept } = await run({
      loads: `{
        page: ${load(`{ kind: 'http', url: '${origin}/page?id=7' }`)},
        none: ${load(`{ kind: 'http', url: '${origin}/none' }`)},
        client: ${load(`{ kind: 'set', client: ({ http }) => ({
          add: async (value) => void (await http.post('${origin}/items', { json: { value } })),
          readAll: async () => (await http.get('${origin}/all')).json().map(({ value }) => value),
        }) }`)},
      }`,
      flags: [
        '--target',
        'external',
        '--http-endpoint',
        origin.slice('http://'.length),
        '--traces',
        `file=${join(folder.path, 'sent.jsonl')}`,
      ],
    });
    // No request of the load `none` succeeds.
    expect(code, printed).toBe(99);
    const all = await kept();
    for (const [load, method, url, status] of [
      ['page', 'GET', `${origin}/page?id=7`, 200],
      ['none', 'GET', `${origin}/none`, 503],
      ['client', 'POST', `${origin}/items`, 200],
    ] as const) {
      const own = all.filter(({ root }) => root?.name.endsWith(` ${load}`) === true && !root.name.startsWith('read'));
      expect(own.length, load).toBeGreaterThan(0);
      for (const trace of own) {
        expectSane(trace);
        const [request, ...more] = ofKind(trace.spans, 'http.request');
        expect(more).toEqual([]);
        expect(request).toMatchObject({
          name: method,
          kind: 'client',
          parentSpanId: trace.root?.spanId,
          attributes: {
            'http.request.method': method,
            'url.full': url,
            'http.response.status_code': status,
            'server.address': '127.0.0.1',
            'server.port': Number(new URL(origin).port),
          },
        });
        expect(told.get(trace.traceId)).toBe(request?.spanId);
      }
    }
  },
  TIMEOUT_MS,
);

test(
  'a gRPC call is a span with its server below it; spans that a collector stops taking leave the run valid, and less explained',
  async () => {
    const method = 'windtunnel.v1.QueryService/ExecuteQuery';
    const { origin } = await openCollector((before) => (before === 0 ? 200 : 500));
    const { code, result, traces, printed, kept } = await run({
      nodes: 1,
      flags: ['--traces', `jaeger=${origin}`, '--sample', '0.5'],
      loads: `{ calls: { executor: 'constant-vus', vus: 1, duration: '3s',
        workload: { kind: 'grpc', proto: '${PROTO}', method: '${method}', request: { query: 'select 1' } } } }`,
    });
    expect(code, printed).toBe(0);
    const all = await kept();
    expect(all.length).toBeGreaterThan(0);
    for (const trace of all) {
      expectSane(trace);
      const [call, ...more] = ofKind(trace.spans, 'grpc.call');
      expect(more).toEqual([]);
      expect(call).toMatchObject({
        name: method,
        kind: 'client',
        parentSpanId: trace.root?.spanId,
        attributes: { 'rpc.system.name': 'grpc', 'rpc.method': method, 'rpc.status_code': 'OK', 'server.address': '127.0.0.1' },
      });
      expect(ofKind(trace.spans, 'rpc.server')).toMatchObject([{ name: method, kind: 'server', parentSpanId: call?.spanId }]);
    }
    expect(traces?.spansLost).toBeGreaterThan(0);
    expect(traces?.lostBecause).toMatch(/responded with HTTP 500; traces go to jaeger=/);
    expect(printed).toMatch(/traces {2}incomplete, [\d,]+ spans lost: .*HTTP 500/);
    expect(result?.verdicts.explained).toBe('partial');
  },
  TIMEOUT_MS,
);

test(
  'a destination where nobody listens is told before anything is started, with the usual ports',
  async () => {
    const { code, id, printed } = await run({ flags: ['--traces', 'otlp=http://127.0.0.1:1'] });
    expect(code, printed).toBe(1);
    expect(printed).toMatch(
      /^windtunnel: no traces can be sent to otlp=http:\/\/127\.0\.0\.1:1\/v1\/traces: .*4318 \(4317 is for gRPC\)/,
    );
    expect(printed.trim().split('\n')).toHaveLength(1);
    expect(id).toBe('no result');
  },
  TIMEOUT_MS,
);

test('with --traces off nothing is traced', { tags: 'nightly', timeout: TIMEOUT_MS }, async () => {
  const { code, result, traces, printed } = await run({ seconds: 2, nodes: 1, flags: ['--traces', 'off'] });
  expect(code, printed).toBe(0);
  expect(traces).toBeUndefined();
  expect(result?.verdicts.explained).toBe('partial');
});
