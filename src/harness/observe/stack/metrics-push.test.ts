import { createServer, type RequestListener } from 'node:http';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { closeNow, listen } from '../../../runtime/listen.ts';
import { rememberSecrets } from '../../../runtime/secrets.ts';
import { parseExposition } from '../metrics/exposition.ts';
import { samplesOf } from '../otlp/metric-samples.ts';
import { metricsIn } from '../otlp/requests.ts';
import { HARNESS_TARGET } from '../metrics/run-metrics.ts';
import { MetricsPush } from './metrics-push.ts';
import { findMetricsReceiver } from './metrics-receiver.ts';
import { encodeMetrics, type TargetSnapshot } from './otlp-metrics.ts';
import type { PushedResult } from './result-metrics.ts';
import { pushedResult } from './testing/pushed-result.ts';

const TARGET = { job: 'api', instance: 'api-1' };
const encoded = (text: string) =>
  Buffer.from(encodeMetrics({ target: TARGET, families: parseExposition(text), labels: { run: 'r1' }, sinceMs: 0, atMs: 1_500 }));
const received = (text: string) =>
  metricsIn(encoded(text), 'protobuf')
    .flatMap(({ items }) => items.flatMap((metric) => samplesOf(metric) ?? []))
    .flatMap(({ type, samples }) => samples.map(({ name, labels, value }) => `${type} ${name}{${labels}} ${value}`));

describe('a scrape as OTLP', () => {
  test('buckets keep their counts, in any order and beyond 32 bits', () => {
    const lines = received(`# TYPE took histogram
took_bucket{le="+Inf"} 10000000000
took_bucket{le="0.1"} 3
took_bucket{le="1"} 9
took_sum 4.5`);
    expect(lines.map((line) => line.replace(/,?run="r1",?/, '')).sort()).toEqual([
      'histogram took_bucket{le="+Inf"} 10000000000',
      'histogram took_bucket{le="0.1"} 3',
      'histogram took_bucket{le="1"} 9',
      'histogram took_count{} 10000000000',
      'histogram took_sum{} 4.5',
    ]);
  });

  test('an exemplar keeps its time, its value and its trace', () => {
    const traceId = 'ab'.repeat(16);
    const body = encoded(`# TYPE took histogram\ntook_bucket{le="+Inf"} 1 # {span_id="1",trace_id="${traceId}"} 0.5 1`);
    // Field 8 has 36 bytes: a billion nanoseconds, the double 0.5, and the id.
    expect(body.toString('hex')).toContain(['4224', '1100ca9a3b00000000', '19000000000000e03f', '2a10', traceId].join(''));
  });

  test('counters are sums, and summaries keep the names of their series', () => {
    expect(received('# TYPE hits_total counter\nhits_total 5\n# TYPE gc summary\ngc{quantile="0.5"} NaN\ngc_count 2')).toEqual([
      'counter hits_total{run="r1"} 5',
      'gauge gc{quantile="0.5",run="r1"} NaN',
      'gauge gc_count{run="r1"} 2',
    ]);
  });

  test("a member's labels cannot replace ours, and hold no secret", () => {
    rememberSecrets(['pushed-secret-4711']);
    expect(received('queue{run="own",job="mail",url="/?key=pushed-secret-4711"} 1')).toEqual([
      expect.stringContaining('{exported_job="mail",exported_run="own",run="r1",url="/?key=***'),
    ]);
  });
});

test('a slow receiver gets the latest scrape, then the end of the target, and failures are counted', async () => {
  const sent: unknown[] = [];
  const slow = Promise.withResolvers<string>();
  const send = ({ target, families, atMs }: TargetSnapshot) => {
    if (target !== TARGET) return Promise.resolve(undefined);
    sent.push(families.map(({ name, samples }) => `${name} ${samples[0]?.value} at ${atMs / 1_000}`));
    return sent.length === 1 ? slow.promise : Promise.resolve(undefined);
  };
  const push = new MetricsPush({ shown: 'there', send }, 'r1');
  push.scraped('shop', TARGET, { atMs: 1_000, answer: { problem: 'refused' } });
  for (const at of [2, 3])
    push.scraped('shop', TARGET, { atMs: at * 1_000, answer: { families: parseExposition(`hits ${at}`), tookMs: 1 } });
  const ended = push.scenarioEnded(pushedResult());
  slow.resolve('timed out');
  await ended;
  expect(sent).toEqual([['up 0 at 1'], ['hits 3 at 3', 'up 1 at 3', 'scrape_duration_seconds 0.001 at 3'], ['up NaN at 4']]);
  expect(push.problem).toBe(
    '1 of 5 pushes of metrics to there failed: timed out. Dashboards may have gaps: make sure that the receiver stays up during the run',
  );
});

/** Pushes a scrape each second, where undefined is one without a response, and then the result. */
async function pushAll(target: typeof TARGET, texts: readonly (string | undefined)[], result = pushedResult()) {
  const snapshots: TargetSnapshot[] = [];
  const push = new MetricsPush({ shown: 'there', send: (snapshot) => Promise.resolve(void snapshots.push(snapshot)) }, 'r1');
  for (const [at, text] of texts.entries()) {
    const answer = text === undefined ? { problem: 'refused' } : { families: parseExposition(text), tookMs: 1 };
    push.scraped('shop', target, { atMs: 1_000 * (at + 1), answer });
    await vi.waitFor(() => expect(snapshots).toHaveLength(at + 1), { interval: 1 });
  }
  await push.scenarioEnded(result);
  return snapshots;
}

const linesOf = (families: TargetSnapshot['families']): string[] =>
  families.flatMap(({ samples }) => samples.map(({ name, labels, value }) => `${name}{${labels}} ${value}`));

describe('a series that begins with a value', () => {
  const zerosOf = (snapshots: readonly TargetSnapshot[]): string[] =>
    snapshots.flatMap(({ earlier }) => linesOf(earlier?.families ?? []).map((line) => `${line} at ${earlier?.atMs}`));
  const hits = (...codes: number[]): string =>
    `# TYPE hits counter\n${codes.map((code) => `hits_total{code="${code}"} 7\n`).join('')}`;

  test('gets a 0 at the scrape before, once', async () => {
    const took = '# TYPE took histogram\ntook_bucket{le="+Inf"} 2\ntook_sum 3\ntook_count 2\ntook_created 1700000000\n';
    const snapshots = await pushAll(TARGET, [hits(200), `${hits(200, 500)}${took}queue 4`, hits(200), hits(200, 500)]);
    expect(zerosOf(snapshots)).toEqual([
      'hits_total{code="500"} 0 at 1000',
      'took_bucket{le="+Inf"} 0 at 1000',
      'took_sum{} 0 at 1000',
      'took_count{} 0 at 1000',
    ]);
  });

  test('gets none in the first response of a member, which may have counted before the run', async () => {
    expect(zerosOf(await pushAll(TARGET, [undefined, hits(200), hits(200)]))).toEqual([]);
  });

  test('gets one in the first scrape, if the load has counted it', async () => {
    const text = '# TYPE distributed_load_requests counter\ndistributed_load_requests_total 10\n';
    expect(zerosOf(await pushAll(HARNESS_TARGET, [text + hits(200)]))).toEqual(['distributed_load_requests_total{} 0 at 999']);
  });
});

describe('the result', () => {
  const pushedLines = async (shown: Partial<PushedResult['shown']>, more: Partial<PushedResult> = {}): Promise<string[]> => {
    const usual = pushedResult();
    const [snapshot] = await pushAll(TARGET, [], { ...usual, ...more, shown: { ...usual.shown, ...shown } });
    return linesOf(snapshot?.families ?? []);
  };

  test('is pushed for a scenario whose system did not start', async () => {
    expect(await pushedLines({ exitCode: 1, verdict: { verdict: 'failed', commit: '' } })).toEqual(
      expect.arrayContaining(['distributed_result_exit_code{verdict="failed"} 1', 'distributed_load_start_time_seconds{} 1']),
    );
  });

  test('has no series twice, a limited number of rows, and sentences on one short line without secrets', async () => {
    rememberSecrets(['cut-secret-4711']);
    const texts = ['twice', 'twice', `a\n"b" ${'x'.repeat(485)}cut-secret-4711${'y'.repeat(99)}`];
    const judgement = (at: number) => ({ result: 'held', name: `n${at}`, limit: '', observed: '' });
    const lines = await pushedLines({
      reasons: texts.map((reason) => ({ kind: 'reason', reason })),
      judgements: Array.from({ length: 500 }, (_, at) => judgement(at)),
    });
    expect(lines.filter((line) => line.includes('reason_rank'))).toEqual([
      'distributed_result_reason_rank{kind="reason",reason="twice"} 1',
      expect.stringMatching(/reason="a \\"b\\" x{485}\*\*\*y{5}…"\} 3$/),
    ]);
    expect(lines.filter((line) => line.includes('judgement_rank'))).toHaveLength(64);
  });

  test.each([
    ['was exported', { sentTo: 'otlp=there', spansLost: 0 }, true],
    ['may have been lost', { sentTo: 'otlp=there', spansLost: 1 }, false],
    ['was only kept', { spansLost: 0 }, false],
  ])('names the page of a slow trace, and Jaeger only if it has it: the trace %s', async (_, exported, isInJaeger) => {
    const list = [{ traceId: 'ab'.repeat(16), load: 'a', operation: 'read', outcome: 'ok', phase: 'fault', responseMs: 75 }];
    const lines = await pushedLines({}, { traces: { ...exported, list } as PushedResult['traces'] });
    const jaeger = isInJaeger ? `jaeger="${'ab'.repeat(16)}",` : '';
    expect(lines.at(-1)).toBe(
      `distributed_result_trace_seconds{trace_id="${'ab'.repeat(16)}",${jaeger}name="read a",outcome="ok",phase="fault",page="results/r1/report.html"} 0.075`,
    );
  });
});

describe('finding the receiver', () => {
  async function serve(listener: RequestListener) {
    const server = createServer(listener);
    onTestFinished(() => closeNow(server));
    return `http://127.0.0.1:${await listen(server)}`;
  }

  test.each([
    ['', '/v1/metrics'],
    ['/', '/api/v1/otlp/v1/metrics'],
    ['/otlp/', '/otlp/v1/metrics'],
    ['/own/v1/metrics', '/own/v1/metrics'],
  ])("'%s' leads to %s", async (given, path) => {
    const origin = await serve((request, response) => response.writeHead(request.url === path ? 200 : 404).end());
    expect((await findMetricsReceiver(origin + given)).shown).toBe(origin + path);
  });

  test('a refusal and a web page are errors that say why', async () => {
    const refusing = await serve((_, response) => response.writeHead(404).end('the receiver is not enabled\n'));
    await expect(findMetricsReceiver(refusing)).rejects.toThrow(/no metrics can be pushed to .*\(the receiver is not enabled\)/);
    const page = await serve((_, response) => response.end('<!DOCTYPE html><title>Shop</title>'));
    await expect(findMetricsReceiver(page)).rejects.toThrow('the response is a web page');
  });
});
