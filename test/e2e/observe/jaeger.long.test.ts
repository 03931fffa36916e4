// What a user sees in a real Jaeger: one trace per request, the slowest requests among them, and a
// critical path without gaps.

import { globSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { home } from '../../../dashboards/home.ts';
import { shownLink } from '../../../dashboards/testing/shown.ts';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import { jaegerPath } from '../../../src/harness/observe/traces/testing/jaeger-path.ts';
import { type Jaeger, jaegerMissing, startJaeger, takesOtlp } from './testing/jaeger.ts';
import { INVOICES, runningService, TRACED_SERVICE } from './testing/running-service.ts';
import { light, scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { ALLOW_OUTAGES } from '../../../src/cli/testing/outages.ts';

const TIMEOUT_MS = 120_000;
const skipped = jaegerMissing();
if (skipped !== undefined) process.stderr.write(`\n!!! SKIPPED: traces were NOT read from a Jaeger: ${skipped}\n\n`);

describe.skipIf(skipped !== undefined)('a Jaeger', () => {
  const folder = scenarioFolder('jaeger');
  let own: string;
  let jaeger: Jaeger;
  beforeAll(async () => {
    own = mkdtempSync(join(tmpdir(), 'windtunnel-jaeger-'));
    jaeger = await startJaeger(own);
  }, TIMEOUT_MS);
  afterAll(async () => {
    await jaeger[Symbol.asyncDispose]();
    rmSync(own, { recursive: true });
  });

  async function run(args: readonly string[], service: string) {
    const results = join(folder.path, 'results');
    const running = folder.start([...args, '--results', results], { env: { OTEL_SERVICE_NAME: service } });
    expect((await running.ended).code, running.out() + running.err()).toBe(0);
    const [result] = (await folder.resultOf(results)).scenarios;
    return { printed: running.out() + running.err(), traces: result?.traces };
  }

  /** Each has the load's two spans, and below them those of the service, once. */
  const expectWhole = (service: string, count: number) =>
    vi.waitFor(
      async () => {
        const stored = await jaeger.traces(service);
        expect(stored.length).toBeGreaterThanOrEqual(count);
        for (const { spans } of stored) {
          expect(
            spans
              .filter((span) => span.service === 'api')
              .map(({ name }) => name)
              .toSorted(),
          ).toEqual(['GET', 'pg.query', 'pg.query', 'pg.query']);
          expect(spans.filter(({ parentSpanId }) => parentSpanId === undefined)).toMatchObject([{ service }]);
          // The SDK rounds starts to the millisecond, which Jaeger takes for a wrong clock.
          expect(spans.flatMap(({ warnings }) => warnings).filter((text) => !text.startsWith('clock skew'))).toEqual([]);
        }
      },
      { timeout: 20_000, interval: 200 },
    );

  test(
    "has whole traces with a member's spans, sampled or kept, and the summary links to one",
    async () => {
      const system = { kind: 'processes', services: { api: { command: [process.execPath, TRACED_SERVICE] } } };
      const loads = { calls: light('2s', { kind: 'http', url: '/invoices' }, 100) };
      const path = folder.writeOwn(
        `system: ${JSON.stringify(system)}, warmupLimit: '0s', operationTimeout: '30s', loads: ${JSON.stringify(loads)}`,
      );
      const flags = [
        '--traces',
        `jaeger=http://${jaeger.thrift}`,
        '--sample',
        '0.5',
        '--trace-page',
        `${jaeger.origin}/trace/{traceId}`,
      ];
      const { printed, traces } = await run(['run', path, ...flags], 'load-member');
      expect(traces, printed).toMatchObject({ spansLost: 0, incomplete: 0 });
      await expectWhole('load-member', (traces?.kept ?? 0) + 1);
      const [, traceId] = new RegExp(`${jaeger.origin}/trace/(\\w{32})`).exec(printed) ?? [];
      expect((await fetch(`${jaeger.origin}/api/traces/${traceId}`)).status).toBe(200);
    },
    TIMEOUT_MS,
  );

  test(
    "a dashboard's search finds the requests of one run, and a request that was sent late shows its wait",
    async () => {
      const system = { kind: 'processes', services: { api: { command: [process.execPath, TRACED_SERVICE] } } };
      // The first iteration blocks the generator, so the next ones begin late.
      const block = 'if (!globalThis.hasBlocked) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200)';
      const path =
        folder.writeOwn(`system: ${JSON.stringify(system)}, warmupLimit: '0s', operationTimeout: '60s', passes: 'timed',
        loads: { flow: { executor: 'constant-arrival-rate', rate: 20, duration: '1s', preAllocatedVUs: 30, workload: { kind: 'function',
          async run({ http }) { ${block}; globalThis.hasBlocked = true; await http.get('/invoices'); } } } }`);
      const results = join(folder.path, 'results');
      const running = folder.start(['run', path, '--results', results, '--traces', `jaeger=http://${jaeger.thrift}`]);
      expect((await running.ended).code, running.out() + running.err()).toBe(0);
      const { id, scenarios } = await folder.resultOf(results);
      const count = async (runId: string): Promise<number> => {
        const row = { run: runId, scenario: folder.scenario, name: 'GET /invoices' };
        const { searchParams } = new URL(shownLink(home, 'Requests', 'name', row, { jaeger: jaeger.origin }));
        const query = new URLSearchParams({ service: searchParams.get('service') ?? '', tags: searchParams.get('tags') ?? '' });
        return ((await (await fetch(`${jaeger.origin}/api/traces?${query.toString()}`)).json()) as { data: unknown[] }).data
          .length;
      };
      await vi.waitFor(async () => expect(await count(id)).toBeGreaterThan(0), { timeout: 20_000, interval: 200 });
      expect(await count('another run')).toBe(0);

      const late = scenarios[0]?.traces?.list.filter(({ responseMs, serviceMs }) => responseMs - serviceMs > 2) ?? [];
      expect(late.length).toBeGreaterThan(0);
      await vi.waitFor(
        async () => {
          const stored = await jaeger.traces('windtunnel');
          for (const { traceId } of late) {
            const { spans = [] } = stored.find((trace) => trace.traceId.padStart(32, '0') === traceId) ?? {};
            expect(spans.filter(({ name }) => name === 'wait: generator wait')).toMatchObject([
              { tags: { 'windtunnel.wait.cause': expect.stringContaining('load generator') } },
            ]);
          }
        },
        { timeout: 20_000, interval: 200 },
      );
    },
    TIMEOUT_MS,
  );

  test(
    'of a service that already runs is read back, and gets the side of the load',
    { tags: 'nightly', timeout: TIMEOUT_MS },
    async () => {
      const origin = await runningService({ JAEGER_URL: `http://${jaeger.thrift}/api/traces` });
      const flags = [
        '--rate',
        '20',
        '--duration',
        '2s',
        '--read-traces',
        jaeger.origin,
        '--traces',
        `jaeger=http://${jaeger.thrift}`,
      ];
      const { printed, traces } = await run(['http', `${origin}/invoices`, ...flags], 'load-running');
      expect(traces, printed).toMatchObject({ incomplete: 0, readFrom: jaeger.origin, page: `${jaeger.origin}/trace/{traceId}` });
      const [file = ''] = globSync(join(folder.path, 'results', '*', traces?.file ?? ''));
      expect(readFileSync(file, 'utf8').match(/"name":"pg\.query"/g)).toHaveLength(3 * (traces?.kept ?? Infinity));
      expect(traces?.criticalPaths.at(-1)?.shares).toContainEqual(expect.objectContaining({ part: INVOICES, calls: 3 }));
      await expectWhole('load-running', traces?.kept ?? Infinity);
    },
  );

  const ways: [string, () => string][] = [
    ['otlp', () => `otlp=http://${jaeger.otlp}`],
    ['thrift', () => `jaeger=http://${jaeger.thrift}`],
    ['udp', () => `jaeger=udp://${jaeger.udp}`],
  ];
  // Their outcome depends on how many requests the cluster serves, and which of them the pause meets.
  test.for(ways)(
    'has the traces of a run, over %s',
    { tags: 'nightly', timeout: TIMEOUT_MS },
    async ([way, destination], { skip }) => {
      skip(way === 'otlp' && !takesOtlp(), 'OTLP needs jaeger (version 2) on the PATH');
      const load = (workload: string) => `{ executor: 'constant-vus', vus: 2, duration: '7s', workload: ${workload} }`;
      const path = folder.writeOwn(`warmup: '1s', warmupLimit: '1s', recovery: '1s', thresholds: ${JSON.stringify(ALLOW_OUTAGES)},
        loads: { registers: ${load(`{ kind: 'registers', keys: 5 }`)}, elements: ${load(`{ kind: 'set' }`)} },
        faults: [{ kind: 'pause', target: 'leader', at: '2s', duration: '3s' }]`);
      const results = join(folder.path, 'results');
      // A repeated test must not find the traces of its first attempt.
      const service = `load-${folder.scenario}`;
      const page = `${jaeger.origin}/trace/{traceId}`;
      const running = folder.start(
        ['run', path, '--results', results, '--traces', destination(), '--sample', '0.05', '--trace-page', page],
        { env: { OTEL_SERVICE_NAME: service } },
      );
      const { code } = await running.ended;
      const printed = running.out() + running.err();
      expect(code, printed).toBe(0);
      const [id = ''] = readdirSync(results);
      const [result] = (await readRun(join(results, id))).scenarios;
      const traces = result?.traces;
      expect(traces).toMatchObject({ spansLost: 0, page });
      // A leader that resumes may ask a follower for its spans on a connection that has broken during the pause.
      const resumedMs = result?.faults[0]?.endMs ?? 0;
      for (const { startMs, missing = [] } of traces?.list ?? [])
        expect(missing.filter((text) => startMs > resumedMs || !text.startsWith('the append of '))).toEqual([]);
      const kept = (traces?.list ?? []).map(({ traceId }) => traceId);
      expect(kept.length).toBeGreaterThan(10);

      // Jaeger stores spans from UDP with a delay.
      const found = await vi.waitFor(
        async () => {
          const stored = await jaeger.traces(service);
          expect(stored.map(({ traceId }) => traceId)).toEqual(expect.arrayContaining(kept));
          // A paused or busy node ends its span after its caller has, which Jaeger would move back. No span may begin early.
          const warnings = stored.flatMap(({ spans }) => spans.flatMap((span) => span.warnings));
          expect(warnings.filter((text) => !/^clock skew .* delta of -/.test(text))).toEqual([]);
          return stored;
        },
        { timeout: 20_000, interval: 200 },
      );
      expect(found.length).toBeGreaterThan(kept.length);
      for (const { spans } of found) {
        const ids = new Set(spans.map(({ spanId }) => spanId));
        const [root, ...more] = spans.filter(({ parentSpanId }) => parentSpanId === undefined);
        expect(more).toEqual([]);
        expect(spans.filter(({ parentSpanId }) => parentSpanId !== undefined && !ids.has(parentSpanId))).toEqual([]);
        expect(root).toMatchObject({
          service,
          name: expect.stringMatching(/^(read|write|cas|add) (registers|elements)$/),
          tags: { 'windtunnel.run': id, 'windtunnel.scenario': folder.scenario, 'windtunnel.phase': expect.any(String) },
        });
        const onPath = jaegerPath(spans).reduce((sum, { fromUs, toUs }) => sum + toUs - fromUs, 0);
        expect(onPath).toBe((root?.toUs ?? 0) - (root?.fromUs ?? 0));
      }
      const faults = found.flatMap(({ spans }) => spans.map(({ tags }) => tags['windtunnel.fault'] ?? 'none'));
      expect(new Set(faults)).toEqual(new Set(['none', 'pause leader']));
    },
  );
});
