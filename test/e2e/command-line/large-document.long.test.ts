// A document with many operations, of which some fail. The server's own records say what the load has reached.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { httpServer } from '../../../src/harness/workloads/testing/servers.ts';

const folder = scenarioFolder('large-document');
const parts = Array.from({ length: 60 }, (_, at) => `part${at}`);

/** The parts 0 to 9 are forbidden, and only the shop that exists from the start has the part 10. */
async function runShops(...args: string[]) {
  const shops = new Set(['old']);
  let created = 0;
  const respond = ({ method, url }) => {
    const [id, part = ''] = url.split('/').slice(2);
    if (method === 'POST') return [201, { id: [...shops.add(`wtabcdefghij-${created++}`)].at(-1) }];
    if (id === undefined) return [200, [...shops].toReversed().map((each) => ({ id: each }))];
    if (!shops.has(id) || (part === 'part10' && id !== 'old')) return [404, {}];
    if (method === 'DELETE') shops.delete(id);
    return [/^part\d$/.test(part) ? 403 : 200, {}];
  };
  const server = await httpServer((request, response) => {
    const [status, body] = respond(request);
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  onTestFinished(() => server.close());
  const paths = {
    '/shops': { get: {}, post: {} },
    '/shops/{id}': { delete: {} },
    ...Object.fromEntries(parts.map((part) => [`/shops/{id}/${part}`, { get: {} }])),
  };
  writeFileSync(join(folder.path, 'api.json'), JSON.stringify({ openapi: '3.1.0', paths }));
  const { code, out, err } = await windtunnelIn(folder.path, [
    'run',
    `http://${server.address}`,
    '--openapi=api.json',
    '--writes',
    ...args,
  ]);
  return { code, output: err + out, shops };
}

test('short flows reach every operation that works, and delete what they create', async () => {
  const { code, output, shops } = await runShops('--rate=1', '--duration=3500ms', '--warmup=0s', '--timeout=1m');
  expect(code, output).toBe(0);
  expect(output).toMatch(/10 operations are left out: .*HTTP_403[^]*in 3 flows[^]*The load tested 53 of 63 operations\.\n/);
  expect([...shops]).toEqual(['old']);
});

test('a load that is too short says what it has not reached', { tags: 'nightly' }, async () => {
  const { output } = await runShops('--rate=1', '--duration=300ms');
  expect(output).toMatch(/The load tested 13 of 63 operations\. It did not reach GET/);
});
