// A fault and an executor that only the scenario's file defines, on a running service.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const folder = scenarioFolder('own');

test('both do their work', async () => {
  const cache = new Set(['a', 'b']);
  const server = createServer((request, response) => {
    response.end(request.method === 'DELETE' ? String(cache.size) : 'ok');
    if (request.method === 'DELETE') cache.clear();
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  try {
    const path = join(folder.path, 'own.ts');
    writeFileSync(
      path,
      `export default { name: 'own', description: 'A test.',
      system: { kind: 'external' }, warmup: '500ms', recovery: '500ms', operationTimeout: '1m',
      loads: { bursts: { executor: 'bursts', size: 4, every: 100, duration: '3s', workload: { kind: 'http', url: '${url}' } } },
      faults: [{ kind: 'evict-cache', at: '1s', duration: '500ms' }] };
      import { defineExecutor, defineFault, duration, integer } from '@windtunnel/harness/scenario';
      export const evictCache = defineFault({
        kind: 'evict-cache', summary: 'the cache is emptied', provenBy: 'how many entries were evicted',
        async begin() {
          const entries = Number(await (await fetch('${url}', { method: 'DELETE' })).text());
          return { proof: () => [{ holds: entries > 0, text: entries + ' entries were evicted' }] };
        },
      });
      export const bursts = defineExecutor({
        kind: 'bursts', summary: 'operations in bursts',
        options: { size: integer(1, 100), every: duration({ zero: 'refused' }), duration: duration({ zero: 'refused' }) },
        data: ({ size, every: everyMs, duration: durationMs }) => ({ size, everyMs, durationMs }),
        demand: ({ size }) => ({ users: size }),
        part: (load) => load,
        start({ size, everyMs, durationMs }, { clock, users, elapsedMs, scheduled, finished }) {
          const free = [];
          let cancel = () => {};
          let isOver = false;
          const stop = () => { if (!isOver) { isOver = true; cancel(); finished(); } };
          const burst = () => {
            const nowMs = elapsedMs();
            if (nowMs >= durationMs) return stop();
            for (const user of free.splice(0)) { scheduled(nowMs); users.begin(user, nowMs); }
            cancel = clock.schedule(everyMs, burst);
          };
          return {
            start() { for (let at = 0; at < size; at++) free.push(users.allocate()); burst(); },
            stop,
            freed: (user) => { free.push(user); },
          };
        },
      });`,
    );
    const results = join(folder.path, 'results');
    const run = folder.start(['run', path, '--results', results, '--generators', '1']);
    expect((await run.ended).code, run.err() + run.out()).toBe(0);
    const [scenario] = (await folder.resultOf(results)).scenarios;
    expect(scenario?.faults, run.err() + run.out()).toMatchObject([
      { kind: 'evict-cache', target: 'the system', proof: { proven: true } },
    ]);
    expect(scenario?.faults[0]?.proof.observations).toContain('2 entries were evicted');
    expect(cache.size).toBe(0);
  } finally {
    server.close();
  }
});
