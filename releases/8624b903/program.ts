// Runs a flow with what this release added to scenarios, against a server of its own, and asserts what came out there.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '@windtunnel/harness/run';
import { external, htmlField, required } from '@windtunnel/harness/scenario';

const FORM = '<form method="post" action="/login"><input type="hidden" name="csrf" value="c1"><input name="user"></form>';

const token: string = required(htmlField({ text: () => FORM }, 'csrf'), 'the token');
assert.equal(token, 'c1');
assert.equal(required(0, 'a count'), 0);
assert.throws(() => required('', 'the token'), { code: 'VALUE_NOT_FOUND' });

const bodies = new Map<string | undefined, string>();
async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (request.method === 'POST') bodies.set(request.url, Buffer.concat(await request.toArray()).toString());
  if (request.url === '/graphql') response.end('{"data":{}}');
  else if (request.url === '/events') response.writeHead(200, { 'content-type': 'text/event-stream' }).end();
  else if (request.method === 'POST') response.writeHead(303, { location: '/home' }).end();
  else response.writeHead(200, { 'content-type': 'text/html' }).end(request.url === '/login' ? FORM : 'Welcome');
}
const server = createServer((request, response) => void respond(request, response));
await once(server.listen(0, '127.0.0.1'), 'listening');
const results = mkdtempSync(join(tmpdir(), 'windtunnel-release-'));
try {
  const system = external({ httpEndpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`] });
  const { output, scenario } = await run(new URL('scenarios/sign-in.ts', import.meta.url), { system, results });
  // The verdict is not asserted, because this release calls a run invalid if the machine is busy.
  assert.equal(scenario.totals.ok, 2, output);
  assert.deepEqual(Object.fromEntries(bodies), {
    '/login': 'csrf=c1&user=ann&source=test',
    '/graphql': '{"query":"query GetCart { cart }","variables":{"id":9007199254740993}}',
  });
  assert.ok(Array.isArray(scenario.reasons));
  assert.ok(scenario.subjects?.length);
} finally {
  server.close().closeAllConnections();
  rmSync(results, { recursive: true });
}
