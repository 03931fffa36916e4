// Compares what k6's outputs send with the server's own count. Remote write goes to a real Prometheus.

import { createServer, request as forward } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { prometheusMissing, startPrometheus } from '../../../dashboards/testing/prometheus.ts';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';
import { freePorts } from '../../../src/harness/systems/members/free-ports.ts';
import { closeNow, listen } from '../../../src/runtime/listen.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';

const SCRIPT = `import http from 'k6/http';
import { Trend } from 'k6/metrics';
const balance = new Trend('balance');
export const options = { vus: 2, iterations: 40, thresholds: { http_req_failed: ['rate<0.3'] } };
export default function () {
  balance.add(Number(http.get(__ENV.URL).body) - 10);
}`;

/** Runs the script against a server that fails every fourth request. */
async function runScript(args: string[], env: Record<string, string>) {
  const served = { ok: 0, failed: 0 };
  const server = createServer((_, response) => {
    const count = served.ok + served.failed + 1;
    served[count % 4 === 0 ? 'failed' : 'ok']++;
    response.writeHead(count % 4 === 0 ? 500 : 200).end(String(count));
  });
  onTestFinished(() => closeNow(server));
  using project = new Project({ 'load.js': SCRIPT });
  const url = `http://127.0.0.1:${await listen(server)}/items?token=marked-secret`;
  const running = start(['run', 'load.js', '-e', `URL=${url}`, ...args], { cwd: project.folder, env });
  const { code } = await running.ended;
  const said = (running.err() + running.out()).replaceAll(/\s+/g, ' ');
  expect(code, said).toBe(0);
  return { served, said };
}

test("remote write gives Prometheus the server's counts and native histograms, through a login and after a 503", async ({
  skip,
}) => {
  skip(prometheusMissing() !== undefined, prometheusMissing());
  using data = new Project();
  const [port = 0] = await freePorts(1, new Random(freshSeed()));
  const flags = ['--web.enable-remote-write-receiver', '--enable-feature=native-histograms'];
  await using prometheus = await startPrometheus(data.folder, port, '', flags);
  const ask = async (query: string) => (await prometheus.ask('/api/v1/query', { query })).result;
  const valueOf = async (query: string) => Number((await ask(query))[0]?.value[1]);
  let attempts = 0;
  const proxy = createServer((request, response) => {
    const { method, url: path, headers } = request;
    if (headers.authorization !== `Basic ${btoa('ada:marked-password')}`) response.writeHead(401).end();
    else if (++attempts === 1) response.writeHead(503).end();
    else
      request.pipe(
        forward({ host: '127.0.0.1', port, method, path, headers }, (reply) =>
          reply.pipe(response.writeHead(Number(reply.statusCode))),
        ),
      );
  });
  onTestFinished(() => closeNow(proxy));
  const { served, said } = await runScript(['-o', 'experimental-prometheus-rw', '--tag', 'testid=one'], {
    K6_PROMETHEUS_RW_SERVER_URL: `http://ada:marked-password@127.0.0.1:${await listen(proxy)}/api/v1/write`,
    K6_PROMETHEUS_RW_PUSH_INTERVAL: '1h',
    K6_PROMETHEUS_RW_TREND_AS_NATIVE_HISTOGRAM: 'true',
  });
  expect(said).not.toContain('--out');
  expect({
    ok: await valueOf('sum(k6_http_reqs_total{testid="one",status="200"})'),
    failed: await valueOf('sum(k6_http_reqs_total{expected_response="false"})'),
  }).toEqual(served);
  expect(await valueOf('histogram_count(sum(k6_http_req_duration_seconds))')).toBe(40);
  // The balances are -9 to 30.
  expect(await valueOf('histogram_sum(k6_balance)')).toBe(420);
  expect(await valueOf('histogram_quantile(0.75, k6_balance)')).toBeCloseTo(20, -0.6);
  expect(JSON.stringify(await ask('{__name__=~"k6_.+"}'))).not.toContain('marked-secret');
});

test('OTLP carries the metrics with their prefix and headers, and a server that refuses them gets a note', async () => {
  const pushes: { path?: string; key?: unknown; body: string }[] = [];
  const receiver = createServer((request, response) => {
    void buffer(request).then((body) => {
      pushes.push({ path: request.url, key: request.headers['x-key'], body: body.toString('latin1') });
      response.writeHead(401).end();
    });
  });
  onTestFinished(() => closeNow(receiver));
  const { said } = await runScript(['-o', 'opentelemetry'], {
    K6_OTEL_EXPORTER_PROTOCOL: 'http/protobuf',
    K6_OTEL_HTTP_EXPORTER_ENDPOINT: `127.0.0.1:${await listen(receiver)}`,
    K6_OTEL_HTTP_EXPORTER_INSECURE: 'true',
    K6_OTEL_METRIC_PREFIX: 'k6_',
    K6_OTEL_HEADERS: 'x-key=a%20b',
  });
  expect(pushes.at(-1)).toMatchObject({
    path: '/v1/metrics',
    key: 'a b',
    body: expect.stringMatching(/k6_http_req_failed[^]*nonzero/),
  });
  expect(pushes.at(-1)?.body).not.toContain('marked-secret');
  expect(said).toMatch(/pushes to http:\S+ failed, so it lacks the totals: Unauthorized/);
});
