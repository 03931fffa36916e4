// Compares what a run counts and judges with the access log of nginx. Needs `nginx` on PATH (Debian:
// apt-get install nginx-light).

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import type { ScenarioResult } from '../../../src/harness/result/schema.ts';
import { known } from '../../../src/runtime/assert.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';
import { freePortRow } from '../../../src/cli/testing/free-port-row.ts';
import { type Finished, start } from '../../../src/cli/testing/windtunnel.ts';

const TIMEOUT_MS = 120_000;
const PATIENCE = { timeout: 60_000, interval: 50 };

const program = ['nginx', '/usr/sbin/nginx'].find((each) => spawnSync(each, ['-v']).status === 0);
if (program === undefined) process.stderr.write('\n!!! SKIPPED: counts were NOT compared with nginx: there is none on PATH\n\n');

const pem = (name: string) => join(import.meta.dirname, '../../../src/harness/workloads/testing', name);

let folder: string;
let origin: string;
let http2Origin: string;
let secureOrigin: string;
/** HTTP/2, with a GOAWAY after every seventh request. */
let shortLivedOrigin: string;
let nginx: ChildProcess;

/** `/early` fails the first 20 requests of a connection. Every error has its own text. */
const configuration = (
  port: number,
  http2Port: number,
  securePort: number,
) => `daemon off; master_process off; pid nginx.pid; events {}
http {
  ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((each) => `${each}_temp_path temp;`).join(' ')}
  log_format witness '$status $request_id';
  log_format sockets '$connection $scheme $ssl_session_reused';
  access_log access.log witness;
  access_log sockets.log sockets;
  server {
    listen 127.0.0.1:${port};
    location / { return 200 'ok'; }
    location /secure { return 302 https://127.0.0.1:${securePort}/; }
    location /early {
      if ($connection_requests ~ '^(1?[0-9]|20)$') { return 500 '=starting $request_id'; }
      return 200 'ok';
    }
  }
  server {
    listen 127.0.0.1:${http2Port} http2;
    http2_max_concurrent_streams 4;
    location /upload { client_max_body_size 1m; return 200 'ok'; }
    location / { return 200 'ok'; }
  }
  server {
    listen 127.0.0.1:${securePort + 1} http2;
    keepalive_requests 7;
    location / { return 200 'ok'; }
  }
  server {
    listen 127.0.0.1:${securePort} ssl;
    ssl_certificate ${pem('server.pem')};
    ssl_certificate_key ${pem('server.pem')};
    location / { return 200 'ok'; }
  }
}`;

/** Runs a scenario. Resolves with the result, and the lines of the access log. */
async function run(fields: string, ...flags: string[]): Promise<Finished & { result: ScenarioResult; logged: string[] }> {
  const head = "import { defineScenario, external } from '@windtunnel/harness/scenario';";
  const common = "name: 'counts', description: 'Counts.', system: external(), operationTimeout: '10m'";
  writeFileSync(join(folder, 'counts.scenario.ts'), `${head}\nexport default defineScenario({ ${common}, ${fields} });\n`);
  const running = start(['run', './counts.scenario.ts', '--results', 'results', ...flags], { cwd: folder });
  const { code } = await running.ended;
  const path = known(globSync('results/*/run.json', { cwd: folder })[0], running.err());
  const result = known((await readRun(join(folder, path))).scenarios[0], 'a scenario');
  const logged = readFileSync(join(folder, 'access.log'), 'utf8').trim().split('\n');
  return { code, out: running.out(), err: running.err(), result, logged };
}

describe.runIf(program !== undefined)('against nginx', { timeout: TIMEOUT_MS }, () => {
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-nginx-'));
    const port = await freePortRow(4);
    shortLivedOrigin = `http://127.0.0.1:${port + 3}`;
    secureOrigin = `https://127.0.0.1:${port + 2}`;
    http2Origin = `http://127.0.0.1:${port + 1}`;
    origin = `http://127.0.0.1:${port}`;
    writeFileSync(join(folder, 'nginx.conf'), configuration(port, port + 1, port + 2));
    nginx = spawn(known(program, 'nginx'), ['-p', folder, '-e', 'error.log', '-c', 'nginx.conf'], { stdio: 'ignore' });
    // It writes the file when it listens. A request would be in the log.
    await vi.waitUntil(() => existsSync(join(folder, 'nginx.pid')), PATIENCE);
  }, TIMEOUT_MS);

  afterEach(async () => {
    if (nginx.kill('SIGKILL')) await once(nginx, 'close');
    rmSync(folder, { recursive: true });
  });

  test('failures of the warm-up count everywhere, and each has its message in the file of requests', async () => {
    const load = `{ executor: 'constant-arrival-rate', rate: 40, duration: '3s', preAllocatedVUs: 120, gracefulStop: '1m',
      workload: { kind: 'http', url: '${origin}/early', connections: 1 } }`;
    const { code, out, result, logged } = await run(
      `warmup: '2s', generators: 2, loads: { a: ${load} }, thresholds: { 'operations{outcome:fail}': ['count==0'] }`,
      '--requests',
      'requests.csv',
    );
    const ids = logged.flatMap((line) => (line.startsWith('500 ') ? [line.slice(4)] : []));
    const counts = { ended: logged.length, failed: ids.length };
    expect(counts.failed).toBeGreaterThanOrEqual(20);
    expect(code).toBe(99);
    expect(result).toMatchObject({
      totals: { started: counts.ended, fail: counts.failed },
      headline: [counts],
      loads: [counts],
      thresholds: [
        { observed: counts.failed },
        { metric: 'operations_failed', observed: expect.closeTo(counts.failed / counts.ended, 3) as number },
      ],
    });
    expect(out).toContain(`${counts.failed} failed with HTTP_500`);
    const cells = readFileSync(join(folder, 'requests.csv'), 'utf8').matchAll(/,'=starting (\w+),/g);
    expect([...cells].map(([, id]) => id as string).toSorted()).toEqual(ids.toSorted());
  });

  test('HTTP/2 opens no more streams than nginx allows', async () => {
    const { code, out, result, logged } =
      await run(`generators: 1, loads: { a: { executor: 'shared-iterations', vus: 100, iterations: 1_500,
      workload: { kind: 'http', url: '${http2Origin}/', http2: true } } }`);
    expect(code, out).toBe(0);
    expect([result.totals.ok, logged.length]).toEqual([1_500, 1_500]);
    expect(result.network?.[0]?.connections).toBeGreaterThan(1);
    expect(result.network?.[0]?.connections).toBeLessThanOrEqual(26);
  });

  test('HTTP/2 sends each write once, although nginx ends a connection after every few requests', async () => {
    const { code, out, result, logged } =
      await run(`generators: 1, loads: { a: { executor: 'shared-iterations', vus: 100, iterations: 1_000,
      workload: { kind: 'http', url: '${shortLivedOrigin}/', body: 'order', http2: true } } }`);
    expect(code, out).toBe(0);
    expect([result.totals.ok, logged.length]).toEqual([1_000, 1_000]);
  });

  test('an HTTP/2 connection goes on working after uploads that nginx refuses early', async () => {
    const { result, logged } = await run(`generators: 1, loads: { a: { executor: 'shared-iterations', vus: 1, iterations: 24,
      workload: { kind: 'http', url: '${http2Origin}/upload', http2: true,
        request: ({ iteration }) => ({ body: Buffer.alloc(iteration % 2 === 0 ? 3e6 : 10) }) } } }`);
    expect(logged.map((line) => line.slice(0, 3)).toSorted()).toEqual([...Array(12).fill('200'), ...Array(12).fill('413')]);
    expect(result.totals).toMatchObject({ ok: 12, fail: 12, info: 0 });
    expect(result.network?.[0]?.connections).toBe(1);
  });

  test.each<[string, number, number]>([
    ['user', 20, 20],
    ...nightly<[string, number, number]>(['iteration', 60, 60], ['generator', 1, 20]),
  ])('with connections per %s, connections and TLS handshakes are those of the log', async (owner, least, most) => {
    const { code, out, result } =
      await run(`generators: 2, clients: { http: { connectionsPer: '${owner}', tls: { ca: '${pem('ca.pem')}' } } },
      loads: { a: { executor: 'per-vu-iterations', vus: 20, iterations: 3, workload: { kind: 'function',
        async run({ http, pause, user }) {
          await pause((1 + user * 10) + 'ms');
          await http.get('${origin}/secure');
          await http.get('${secureOrigin}/');
        } } } }`);
    const sockets = [...new Set(readFileSync(join(folder, 'sockets.log'), 'utf8').trim().split('\n'))];
    const fullHandshakes = sockets.filter((line) => line.endsWith('https .')).length;
    expect(code, out).toBe(0);
    expect(result.totals.ok).toBe(60);
    expect(result.network).toMatchObject([{ connections: sockets.length, tlsHandshakes: fullHandshakes }]);
    expect(fullHandshakes).toBeGreaterThanOrEqual(least);
    expect(fullHandshakes).toBeLessThanOrEqual(most);
  });

  test('a smoke test is measured, also beside a longer load', async () => {
    const workload = `workload: { kind: 'http', url: '${origin}/' }`;
    const { code, out, result, logged } = await run(`loads: {
      smoke: { executor: 'shared-iterations', vus: 2, iterations: 50, ${workload} },
      long: { executor: 'constant-arrival-rate', rate: 10, duration: '1s', preAllocatedVUs: 10, gracefulStop: '1m', ${workload} },
    }, thresholds: { 'response_time{load:smoke}': ['p(95)<60000'], operations: ['count==60'] }`);
    expect(code, out).toBe(0);
    expect(logged).toHaveLength(60);
    expect(result.thresholds.filter(({ passed }) => !passed)).toEqual([]);
    expect(result.statistics).toContainEqual(expect.objectContaining({ load: 'smoke', phase: 'baseline', count: 50 }));
  });
});
