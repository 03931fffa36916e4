// A load test among a project's other tests. It starts the service, loads it, and asserts.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { run } from '@windtunnel/harness/run';
import { external } from '@windtunnel/harness/scenario';
import { expect, onTestFinished, test } from 'vitest';

/** Stands for your service, or for a container of it. Resolves with its address. */
async function startService(nameOf: (id: number) => string | undefined) {
  const service = { address: '', requests: 0 };
  const server = createServer((request, response) => {
    service.requests++;
    response.end(JSON.stringify({ name: nameOf(Number(request.url?.split('/').at(-1))) }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  service.address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return service;
}

test('the service answers 200 requests from 4 users', async ({ signal }) => {
  const service = await startService(() => 'tea');
  const result = await run(
    {
      name: 'smoke',
      description: 'A scenario without functions can stand in the test itself.',
      system: external({ httpEndpoints: [service.address] }),
      loads: { items: { executor: 'shared-iterations', vus: 4, iterations: 200, workload: { kind: 'http', url: '/items/1' } } },
    },
    { signal },
  );
  expect(result.exitCode, result.output).toBe(0);
  expect(result.scenario.totals.ok).toBe(200);
  expect(service.requests).toBe(200);
});

test('items without a name are found', async ({ signal }) => {
  const service = await startService((id) => (id % 10 === 0 ? undefined : 'tea'));
  const result = await run(new URL('./items.scenario.ts', import.meta.url), { signal, env: { API: service.address } });
  expect(result.exitCode, result.output).toBe(99);
  expect(result.scenario.failures).toMatchObject([{ code: 'CHECK_FAILED', message: 'it has no name', count: 10 }]);
});
