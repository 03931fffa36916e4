// Measures the peak memory of a whole run with 10,000 users, each with a connection of its own, over HTTP and over HTTPS. The
// server counts the connections. Run it with `node bench/users/main.ts`, which needs a `ulimit -n` above 10,000.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

const PROGRAM = join(import.meta.dirname, '../../bin/windtunnel.js');
const CERTIFICATES = join(import.meta.dirname, '../../src/harness/workloads/testing');
const REPORT_MEMORY = "data:text/javascript,process.on('exit', () => console.error(process.resourceUsage().maxRSS))";
const USERS = 10_000;

function scenario(baseUrl: string): string {
  const http = { baseUrl, tls: { ca: join(CERTIFICATES, 'ca.pem') }, connectionsPer: 'user' };
  return `export default { name: 'users', description: 'Many users read a page.', system: { kind: 'external' },
    clients: { http: ${JSON.stringify(http)} },
    loads: { readers: { executor: 'ramping-vus', startVUs: 0,
      stages: [{ duration: '20s', target: ${USERS} }, { duration: '40s', target: ${USERS} }],
      workload: { kind: 'function', async run({ http, pause }) { await http.get('/'); await pause('5s'); } } } } };`;
}

async function measure(folder: string, protocol: 'http' | 'https'): Promise<string> {
  const pem = readFileSync(join(CERTIFICATES, 'server.pem'));
  const respond: RequestListener = (_, response) => response.end('ok');
  await using server = protocol === 'http' ? createServer(respond) : createSecureServer({ key: pem, cert: pem }, respond);
  server.keepAliveTimeout = 0;
  let connections = 0;
  server.on('connection', () => connections++);
  await once(server.listen({ host: '127.0.0.1', port: 0, backlog: USERS }), 'listening');
  writeFileSync(join(folder, 'users.scenario.ts'), scenario(`${protocol}://127.0.0.1:${(server.address() as AddressInfo).port}`));
  const args = ['--import', REPORT_MEMORY, PROGRAM, 'run', './users.scenario.ts'];
  const child = spawn(process.execPath, args, { cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] });
  const [stderr] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  // A busy machine makes a run invalid (96), which does not change its memory.
  if (child.exitCode !== 0 && child.exitCode !== 96) throw new Error(`the run failed: ${stderr}`);
  const peakKib = Number(stderr.trim().split('\n').at(-1));
  return `${protocol}: ${Math.round(peakKib / 1_024)} MiB, ${connections} connections, exit code ${child.exitCode}`;
}

const folder = makeTemporaryFolder('bench');
try {
  for (const protocol of ['http', 'https'] as const) process.stdout.write(`${await measure(folder, protocol)}\n`);
} finally {
  rmSync(folder, { recursive: true });
}
