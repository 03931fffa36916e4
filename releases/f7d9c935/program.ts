// Reads the counted calls of a run, and runs a flow that logs in to a server of this program.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '@windtunnel/harness/run';
import { external } from '@windtunnel/harness/scenario';

const requests: string[] = [];
const server = createServer(({ url, headers }, response) => {
  requests.push(`${url} ${headers.authorization ?? 'anonymous'}`);
  response.setHeader('content-type', 'application/json').end(url === '/login' ? '{"token":"token-of-ada"}' : '[]');
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const results = mkdtempSync(join(tmpdir(), 'windtunnel-release-'));
try {
  const counted = await run(new URL('scenarios/counted.ts', import.meta.url), { results });
  assert.equal(counted.exitCode, 0, counted.output);
  const { byName = [], routes = [] } = counted.scenario.calls ?? {};
  assert.deepEqual(
    byName.map(({ from, to, name, calls }) => [from, to, name, calls]),
    [['api', 'prices', 'GET /prices', 5]],
  );
  assert.equal(routes[0]?.calls.median, 1);

  const system = external({ httpEndpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`] });
  const login = await run(new URL('scenarios/login.ts', import.meta.url), { system, results });
  assert.equal(login.exitCode, 0, login.output);
  assert.deepEqual(requests, ['/login anonymous', '/orders Bearer token-of-ada', '/orders Bearer token-of-ada']);
} finally {
  server.close().closeAllConnections();
  rmSync(results, { recursive: true });
}
