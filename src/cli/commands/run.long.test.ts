import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { httpServer } from '../../harness/workloads/testing/servers.ts';
import { scenarioFolder } from '../testing/scenario-folder.ts';

const folder = scenarioFolder('run');

test('one file serves several uses, and its summary shows the requests beyond the limit of names', async () => {
  const seen: string[] = [];
  const server = await httpServer(({ headers }, response) => response.end(String(seen.push(String(headers['x-shop'])))));
  onTestFinished(() => server.close());
  writeFileSync(join(folder.path, 'first.env'), `\uFEFFSHOP_URL=http://${server.address}\r\nSHOP=first\r\nSHOP_SIZE=file`);
  writeFileSync(join(folder.path, 'second.env'), 'SHOP="second" # the later file wins');
  writeFileSync(
    join(folder.path, 'shop.scenario.mjs'),
    `const { SHOP_URL, SHOP, SHOP_SIZE } = process.env;
    const load = (run) => ({ executor: 'per-vu-iterations', vus: 1, iterations: 1, workload: { kind: 'function', run } });
    export default { name: 'shop', description: 'A shop.', system: { kind: 'external' }, operationTimeout: '1m',
      clients: { http: { baseUrl: SHOP_URL } },
      loads: {
        readers: load(async ({ http }) => {
          for (let at = 0; at < 2_010; at++) await http.get('/items/mug' + at, { headers: { 'x-shop': SHOP + ' ' + SHOP_SIZE } });
        }),
        buyers: load(({ http }) => http.post('/orders')),
      } };`,
  );
  const flags = ['--env-file', 'first.env', '--env-file', 'second.env', '--load', 'readers', '--vus', '2'];
  const run = folder.start(['run', './shop.scenario.mjs', ...flags], {
    cwd: folder.path,
    env: { SHOP_SIZE: 'set' },
  });
  expect((await run.ended).code, run.out() + run.err()).toBe(0);
  expect(seen, run.err()).toEqual(Array.from({ length: 4_020 }, () => 'second set'));
  expect(run.out()).toMatch(/\(other\) +20 /);
  expect(run.out()).toContain('(other) counts 20 requests beyond the limit of names');
});
