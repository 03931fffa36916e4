// `windtunnel http` on a small server.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readRun } from '../../harness/result/storage/files.ts';
import type { ScenarioResult } from '../../harness/result/schema.ts';
import { start } from '../testing/windtunnel.ts';

const PATIENCE_MS = 120_000;
let folder: string;
let server: Server | undefined;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-http-'));
});
afterEach(() => {
  server?.close();
  server?.closeAllConnections();
  rmSync(folder, { recursive: true, force: true });
});

async function serve(listener: RequestListener): Promise<string> {
  const listening = createServer(listener);
  server = listening;
  await new Promise<void>((ready) => listening.listen(0, '127.0.0.1', ready));
  return `http://127.0.0.1:${(listening.address() as AddressInfo).port}/`;
}

async function windtunnel(
  ...args: string[]
): Promise<{ code: number | null; out: string; err: string; scenario: ScenarioResult }> {
  const results = mkdtempSync(join(folder, 'results-'));
  const running = start([...args, '--results', results, '--traces', 'off'], { cwd: folder });
  const { code } = await running.ended;
  const [only = 'no result'] = readdirSync(results);
  const [scenario] = (await readRun(join(results, only))).scenarios as [ScenarioResult];
  return { code, out: running.out(), err: running.err(), scenario };
}

test('-n sends exactly so many requests, all of them count, and with -L it fails if they end on a login page', async () => {
  let count = 0;
  const url = await serve((request, response) => {
    if (request.url?.startsWith('/login')) return void response.end('<form>');
    count++;
    response.writeHead(302, { location: '/login?state=k3j4h5g6f7d8' }).end();
  });
  const { code, out, err, scenario } = await windtunnel('http', `${url}account`, '-L', '-n', '200', '-c', '5', '--timeout', '1m');
  expect(code, out + err).toBe(99);
  expect(count).toBe(200);
  expect(scenario.totals).toMatchObject({ ok: 0, fail: 200 });
  expect(scenario.statistics).toMatchObject([{ phase: 'baseline', count: 200 }]);
  expect(scenario.network?.[0]?.redirects).toEqual({ followed: 200, requests: 200, endings: [] });
  expect(out.replaceAll(/\s+/g, ' ')).toContain('redirected to the login page /login:');
});

test('with -L, a session that expires half-way fails the run', async () => {
  let count = 0;
  const url = await serve((request, response) => {
    if (request.url === '/account' && ++count > 50) response.writeHead(302, { location: '/login?next=/account' });
    response.end();
  });
  const { code, out, err, scenario } = await windtunnel('http', `${url}account`, '-L', '-n', '100', '-c', '1', '--timeout', '1m');
  expect(code, out + err).toBe(99);
  expect(scenario.totals).toMatchObject({ ok: 50, fail: 50 });
});

test(
  'sends what was asked for, says what it does, and saves it as a scenario that does the same',
  async () => {
    const seen: string[] = [];
    const url = await serve((request, response) => {
      request.setEncoding('utf8');
      request.on('data', (body: string) => seen.push(`${request.method} ${request.headers['content-type']} ${body}`));
      request.on('end', () => response.end('ok'));
    });
    const args = ['http', url, '-d', '{"name": "tea"}', '--rate', '20', '--duration', '3s', '--write', 'tea.scenario.ts'];
    const first = await windtunnel(...args, '--timeout', '1m');
    expect(first.code, first.out + first.err).toBe(0);
    expect(first.err).toContain(`POST ${url}: 20 requests a second for 3s.`);
    expect(first.err).toContain('wrote tea.scenario.ts; run it again: npx --no-install windtunnel run ./tea.scenario.ts');
    expect(seen).toEqual(Array.from({ length: 60 }, () => 'POST application/json {"name": "tea"}'));

    const again = await windtunnel('run', './tea.scenario.ts');
    expect(again.code, again.out + again.err).toBe(0);
    expect(seen).toHaveLength(120);
    const { module: _, ...configuration } = again.scenario.configuration;
    expect(first.scenario.configuration).toEqual(configuration);
    expect(again.scenario.totals).toMatchObject({ scheduled: 60, ok: 60 });
  },
  PATIENCE_MS,
);

test(
  'a server that dies halfway, and one that is not there, fail the run and are named',
  async () => {
    const url = await serve((_, response) => {
      response.end('ok');
      if (++served < 150) return;
      server?.close();
      server?.closeAllConnections();
    });
    let served = 0;
    // Requests that wait in a stalled server are reset, not refused. The load must outlast such a stall.
    const halfway = await windtunnel('http', url, '--rate', '50', '--duration', '7s');
    expect(halfway).toMatchObject({ code: 99, scenario: { totals: { scheduled: 350 } } });
    expect(halfway.out).toContain('ECONNREFUSED');

    // The run must not wait for the end of its load to learn that nothing is there.
    const gone = await windtunnel('http', url, '--duration', '10m');
    expect(gone).toMatchObject({ code: 99, scenario: { status: 'aborted', totals: { ok: 0 } } });
    expect(gone.out).toContain('ECONNREFUSED');
  },
  PATIENCE_MS,
);
