import { createServer, type RequestListener } from 'node:http';
import { describe, expect, onTestFinished, test } from 'vitest';
import { closeNow, listen } from '../../../runtime/listen.ts';
import { rememberSecrets } from '../../../runtime/secrets.ts';
import { parseExposition } from '../metrics/exposition.ts';
import { samplesOf } from '../otlp/metric-samples.ts';
import { metricsIn } from '../otlp/requests.ts';
import { MetricsPush } from './metrics-push.ts';
import { findMetricsReceiver } from './metrics-receiver.ts';
import { encodeMetrics, type TargetSnapshot } from './otlp-metrics.ts';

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
  const send = ({ families, atMs }: TargetSnapshot) => {
    sent.push(families.map(({ name, samples }) => `${name} ${samples[0]?.value} at ${atMs / 1_000}`));
    return sent.length === 1 ? slow.promise : Promise.resolve(undefined);
  };
  const push = new MetricsPush({ shown: 'there', send }, 'r1');
  push.scraped('shop', TARGET, { atMs: 1_000, answer: { problem: 'refused' } });
  for (const at of [2, 3])
    push.scraped('shop', TARGET, { atMs: at * 1_000, answer: { families: parseExposition(`hits ${at}`), tookMs: 1 } });
  const ended = push.scenarioEnded({ startedAt: '' });
  slow.resolve('timed out');
  await ended;
  expect(sent).toEqual([['up 0 at 1'], ['hits 3 at 3', 'up 1 at 3', 'scrape_duration_seconds 0.001 at 3'], ['up NaN at 4']]);
  expect(push.problem).toBe(
    '1 of 3 pushes of metrics to there failed: timed out. Dashboards may have gaps: make sure that the receiver stays up during the run',
  );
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
