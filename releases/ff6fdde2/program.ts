// Runs a k6 script and a scenario with `verify` against a server of its own, and asserts what came out there.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '@windtunnel/harness/run';
import { external } from '@windtunnel/harness/scenario';

const hosts: (string | undefined)[] = [];
let orders = 0;
// The list lacks the third order.
const server = createServer(({ method, headers }, response) => {
  hosts.push(headers.host);
  response.end(JSON.stringify(method === 'POST' ? { id: ++orders } : [1, 2]));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const results = mkdtempSync(join(tmpdir(), 'windtunnel-release-'));
try {
  const system = external({ services: { api: [`127.0.0.1:${(server.address() as AddressInfo).port}`] } });
  const script = await run(new URL('scenarios/script.ts', import.meta.url), { system, results });
  assert.equal(script.exitCode, 0, script.output);
  assert.deepEqual(hosts, ['shop.localhost', 'shop.localhost']);

  const verified = await run(new URL('scenarios/orders.ts', import.meta.url), { system, results });
  assert.equal(verified.exitCode, 95, verified.output);
  assert.deepEqual([verified.scenario.totals.ok, orders], [3, 3]);
  assert.match(verified.output, /1 missing/);
} finally {
  server.close().closeAllConnections();
  rmSync(results, { recursive: true });
}
