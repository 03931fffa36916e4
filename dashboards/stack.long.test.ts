// Runs examples/slow-shop beside a stack of this test's own, and asks a real Prometheus for every
// panel. The stack's own programs are stand-ins, and so is Docker.

import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { freePortRow } from '../src/cli/testing/free-port-row.ts';
import { light } from '../src/cli/testing/scenario-folder.ts';
import { installed, start } from '../src/cli/testing/windtunnel.ts';
import { COMPOSE_PORTS } from '../src/harness/observe/stack/checkout-stack.ts';
import { readRun } from '../src/harness/result/storage/files.ts';
import type { ScenarioResult } from '../src/harness/result/schema.ts';
import { portsFrom, type Stack } from '../src/harness/observe/stack/stack.ts';
import { systemClock } from '../src/runtime/clock.ts';
import { closeNow, listen } from '../src/runtime/listen.ts';
import { compare } from './compare.ts';
import { harness } from './harness.ts';
import { home } from './home.ts';
import { type OtlpStandIn, otlpStandIn } from './testing/otlp-stand-in.ts';
import { prometheusMissing, type Series } from './testing/prometheus.ts';
import { emptyPanels, parseLink, shownPanels, shownRows, shownTiles } from './testing/shown.ts';

const EXAMPLES = installed().examples;
const SHOP = join(EXAMPLES, 'slow-shop', 'express.scenario.ts');
const missing = [
  prometheusMissing() ?? false,
  !existsSync(join(EXAMPLES, 'node_modules')) && 'run npm ci in examples/',
  !existsSync('/usr/lib/postgresql') && 'PostgreSQL is not installed',
].filter((reason) => reason !== false);
if (missing.length > 0)
  process.stderr.write(`\n!!! SKIPPED: the stack and pushed metrics were NOT tested: ${missing.join('; ')}\n\n`);

describe.skipIf(missing.length > 0)('a stack', { timeout: 600_000 }, () => {
  let folder: string;
  let ports: Stack['ports'];
  let pushed: OtlpStandIn;
  const servers: Server[] = [];
  const spans: Buffer[] = [];

  async function windtunnel(args: string[], env: Record<string, string> = {}) {
    const PATH = `${join(folder, 'bin')}${delimiter}${process.env['PATH']}`;
    const running = start(args, { cwd: folder, env: { PATH, WINDTUNNEL_STACK: join(folder, 'stack.json'), ...env } });
    const { code } = await running.ended;
    return { code, said: running.out() + running.err() };
  }

  async function run(args: string[], env: Record<string, string> = {}) {
    const results = mkdtempSync(join(folder, 'results-'));
    const { code, said } = await windtunnel([...args, '--results', results], env);
    expect(code, said).toBe(0);
    const [id = ''] = readdirSync(results);
    const { scenarios, startedAt } = await readRun(join(results, id));
    const result = scenarios[0] as ScenarioResult;
    // The link to the dashboard begins with the run, so that it includes the survey.
    const startSeconds = Math.floor(Date.parse(startedAt) / 1_000);
    // A run pushes until the command ends, which may be long after its load on a busy machine.
    return { id, said, result, range: { startSeconds, endSeconds: Math.ceil(systemClock.wallTime() / 1_000) + 20 } };
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-stack-'));
    ports = portsFrom(await freePortRow(4));
    mkdirSync(join(folder, 'bin'));
    writeFileSync(join(folder, 'bin', 'docker'), '#!/bin/sh\necho "$@" >> "$(dirname "$0")/calls"\n');
    chmodSync(join(folder, 'bin', 'docker'), 0o755);
    expect(await windtunnel(['stack', 'write', '--port', String(ports.grafana)])).toMatchObject({ code: 0 });
    for (const port of [ports.grafana, ports.jaeger, ports.otlp]) {
      const server = createServer((request, response) => {
        void buffer(request).then((body) => {
          if (request.url === '/v1/traces') spans.push(body);
          response.end(request.method === 'GET' ? '{"database":"ok","data":[]}' : '');
        });
      });
      servers.push(server);
      await listen(server, port);
    }
    pushed = otlpStandIn(readFileSync(join(folder, 'stack', 'prometheus', 'prometheus.yml'), 'utf8'));
    servers.push(pushed.server);
    await listen(pushed.server, ports.prometheus);
  });

  afterAll(async () => {
    await Promise.all(servers.map(closeNow));
    rmSync(folder, { recursive: true, force: true });
  });

  const lastOf = ([series]: readonly Series[] = []) => Number(series?.values.at(-1)?.[1]);

  test('is started and stopped by Docker Compose', async () => {
    expect(await windtunnel(['stack', 'up'])).toEqual({
      code: 0,
      said: expect.stringContaining(`Grafana     http://127.0.0.1:${ports.grafana}\n`),
    });
    expect((await windtunnel(['stack', 'down'])).code).toBe(0);
    const written = readFileSync(join(folder, 'stack', 'grafana', 'dashboards', 'home.json'), 'utf8');
    expect(new Set(written.match(/http:\/\/[\d.:]+/g))).toEqual(new Set([`http://127.0.0.1:${ports.jaeger}`]));
    const file = join(folder, 'stack', 'compose.yaml');
    expect(readFileSync(join(folder, 'bin', 'calls'), 'utf8')).toBe(
      `compose version\ncompose -f ${file} up -d\ncompose version\ncompose -f ${file} down\n`,
    );
  });

  test('is found by runs of the shop, and every panel of the home dashboard and of two runs has data', async () => {
    const base = await run(['run', SHOP]);
    const head = await run(['run', SHOP, '--passes', 'both']);
    expect(head.said).toContain(`dashboard: http://127.0.0.1:${ports.grafana}/d/windtunnel-home?var-run=${head.id}&from=`);
    expect(head.said).toContain('/d/windtunnel-home?from=now-5m&to=now\n');
    expect(head.said).not.toContain('pushes of metrics');
    const slowest = head.result.traces?.list.find(({ keptFor }) => keptFor.includes('slowest'));
    expect(Buffer.concat(spans).includes(Buffer.from(slowest?.traceId ?? '', 'hex'))).toBe(true);
    expect(head.result.traces?.page).toBe(`http://127.0.0.1:${ports.jaeger}/trace/{traceId}`);

    await using prometheus = await pushed.loaded(folder);
    const panels = await shownPanels(home, prometheus, { ...head.range, chosen: { run: head.id } });
    // A busy machine may add warnings and findings.
    const empty = emptyPanels(panels).filter((title) => !['Reasons', 'Findings'].includes(title));
    expect([panels.size, empty]).toEqual([35, ['Errors by code', 'Faults of the run', 'Missed checks']]);
    expect(panels.get('Calls')?.[0]?.map(({ metric }) => metric['to'])).toContain('postgres');
    const memory = panels.get('Memory')?.[0] ?? [];
    expect(memory.map(({ metric }) => metric['member'])).toEqual(head.result.nodes.toSorted());
    // Prometheus by itself would show a run for five minutes after its end.
    expect(memory[0]?.values.at(-1)?.[0]).toBeLessThan(head.range.endSeconds);

    const both = await shownPanels(compare, prometheus, { ...head.range, chosen: { head: head.id } });
    expect([both.size, emptyPanels(both)]).toEqual([12, []]);
    expect(both.get('Succeeded')?.map(lastOf)).toEqual([base, head].map(({ result }) => result.requests?.[0]?.count));
    const [before = 0, after = 0] = both.get('Successes')?.map(([series]) => series?.values[0]?.[0] ?? 0) ?? [];
    expect(Math.abs(before - after)).toBeLessThanOrEqual(2);
    expect(lastOf(both.get('p50')?.[1])).toBe(Number(head.result.requests?.[0]?.responseTime?.p50) / 1_000);
  });

  test("a run finds the stack of docker-compose.yml, and its links show the figures of run.json and the server's counts", async () => {
    const headers: unknown[] = [];
    const service = createServer((request, response) =>
      response.writeHead(headers.push(request.headers['traceparent']) % 10 === 0 ? 500 : 200).end(),
    );
    servers.push(service);
    const url = `http://127.0.0.1:${await listen(service)}/items`;
    const variables = Object.entries(COMPOSE_PORTS).map(([program, [name]]) => [
      name,
      String(ports[program as keyof typeof ports]),
    ]);
    const { said, result } = await run(
      ['http', url, '--rate', '20', '--duration', '3s', '--threshold', 'requests_failed:rate<0.5'],
      {
        ...Object.fromEntries(variables),
        WINDTUNNEL_STACK: join(folder, 'none.json'),
      },
    );
    await using prometheus = await pushed.loaded(folder);
    const open = (dashboard: typeof home, link: RegExp) =>
      shownPanels(dashboard, prometheus, parseLink(link.exec(said)?.[0] ?? said));
    const [count, failed] = [headers.length, Math.floor(headers.length / 10)];
    const { perSecond, responseTime } = result.requests?.[0] ?? {};
    const [mean, p50, p95, p99, max] = (['mean', 'p50', 'p95', 'p99', 'max'] as const).map(
      (name) => Number(responseTime?.[name]) / 1_000,
    );
    const common = { Errors: [failed / count], p50: [p50], p99: [p99] };
    const panels = await open(home, /http\S+var-run\S+/);
    expect(shownTiles(home, panels)).toEqual({ Verdict: [0], Rate: [perSecond], ...common });
    expect(panels.get('Requests')?.map(lastOf)).toEqual([count, failed, perSecond, mean, p50, p95, p99, max]);
    expect(panels.get('Errors by code')?.map(lastOf)).toEqual([failed]);
    expect(shownTiles(harness, await open(harness, /http\S+var-run\S+/))).toMatchObject({
      Succeeded: [count - failed],
      Failed: [failed],
      Dropped: [0],
      p99: [p99],
    });
    // The scenario has had no other run, so there is no base.
    expect(shownTiles(compare, await open(compare, /http\S+var-head\S+/))).toEqual({
      'Verdict of the base': [-1],
      'Verdict of the head': [0],
      Succeeded: [count - failed],
      ...common,
    });

    const [slowest] =
      result.traces?.list.filter(({ outcome }) => outcome === 'ok').sort((a, b) => b.responseMs - a.responseMs) ?? [];
    for (const bodies of [spans, pushed.bodies])
      expect(Buffer.concat(bodies).includes(Buffer.from(slowest.traceId, 'hex'))).toBe(true);
    // The service was running already, and nobody has asked it to trace.
    expect(new Set(headers)).toEqual(new Set([undefined]));
  });

  test('a failed run pushes its verdict, and so does one whose system does not start', async () => {
    const args = ['http', `http://127.0.0.1:${ports.grafana}/`, '--rate', '20', '--duration', '1s'];
    const failed = await windtunnel([...args, '--threshold', 'requests:count<1']);
    const system = { kind: 'processes', services: { api: { command: [process.execPath, '--eval', 'process.exit(3)'] } } };
    const loads = { calls: light('1s', { kind: 'http', url: '/' }) };
    writeFileSync(
      join(folder, 'broken.ts'),
      `export default ${JSON.stringify({ name: 'broken', description: 'a', system, loads })};`,
    );
    const broken = await windtunnel(['run', 'broken.ts']);
    expect([failed.code, broken.code], failed.said + broken.said).toEqual([99, 1]);
    await using prometheus = await pushed.loaded(folder);
    const shown = [];
    for (const { said } of [failed, broken]) {
      const panels = await shownPanels(home, prometheus, parseLink(/http\S+var-run\S+/.exec(said)?.[0] ?? said));
      shown.push([
        shownTiles(home, panels)['Verdict'],
        shownRows(home, panels, 'Reasons').find(({ rank }) => rank === 1)?.['reason'],
      ]);
    }
    expect(shown).toEqual([
      [[99], expect.stringMatching(/^threshold requests count<1 did not hold/)],
      [[1], expect.stringContaining('exit code 3')],
    ]);
  });

  test('--push-metrics needs no stack, and a receiver that takes nothing stops the run before it begins', async () => {
    const address = `http://127.0.0.1:${ports.prometheus}`;
    const args = ['http', `http://127.0.0.1:${ports.grafana}/`, '--rate', '20', '--duration', '3s', '--push-metrics'];
    const { id, said, range } = await run([...args, address], { WINDTUNNEL_STACK: 'off' });
    expect(said).toContain(`metrics went to ${address}/api/v1/otlp/v1/metrics, with run="${id}"`);
    await using prometheus = await pushed.loaded(folder);
    const panels = await shownPanels(home, prometheus, { ...range, chosen: { run: id } });
    // The run knows no members of such a service.
    expect(emptyPanels(panels).filter((title) => !['Reasons', 'Findings'].includes(title))).toEqual([
      'Errors by code',
      'Faults of the run',
      'Calls',
      'Failed calls',
      'Mean time of a call',
      'Queries and calls with the most time',
      'CPU',
      'Memory',
      'Threads',
      'Open files',
      'Disk',
      'Missed checks',
    ]);
    expect(await windtunnel([...args, `${address}/nowhere`])).toEqual({
      code: 1,
      said: expect.stringContaining(`no metrics can be pushed to ${address}/nowhere`),
    });
  });
});
