// The code that `init` writes as comments must be valid once a user removes the comment marks. init.long.test.ts and
// test/examples/compose.long.test.ts also run such code.

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadScenarios } from '../../../src/harness/scenario/discover.ts';
import { faultsOf } from '../../../src/harness/scenario/nemesis.ts';
import type { ValidScenario } from '../../../src/harness/scenario/valid-scenario.ts';
import { composeProgram } from '../../../src/harness/systems/kinds/compose/compose-program.ts';
import { httpServer } from '../../../src/harness/workloads/testing/servers.ts';
import { makeTemporaryFolder } from '../../../src/runtime/temporary-folder.ts';
import { needing } from '../../../src/runtime/testing/loud-skips.ts';
import { uncomment } from '../../../src/cli/testing/uncomment.ts';
import { start, windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';

async function uncommented(args: string[], services?: object) {
  const folder = makeTemporaryFolder('test');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  if (services !== undefined) writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services }));
  const { code, err } = await windtunnelIn(folder, ['init', 'my.scenario.ts', ...args]);
  expect(code, err).toBe(0);
  const path = join(folder, 'my.scenario.ts');
  const lines = uncomment(path);
  const [scenario] = await loadScenarios([path], folder);
  return { scenario, lines, folder };
}

test('init', async () => {
  expect((await uncommented([])).scenario?.name).toBe('my');
});

test('init --http sends the suggested requests, and checks their responses', async () => {
  const paths = [] as string[];
  const server = await httpServer(({ url = '' }, response) => {
    paths.push(url);
    response.end('{}');
  });
  onTestFinished(() => server.close());
  const { folder } = await uncommented(['--http', `http://${server.address}/items`]);
  const running = start(['run', './my.scenario.ts', '--duration', '2s', '--rate', '5'], { cwd: folder });
  expect((await running.ended).code, running.err()).toBe(99);
  expect(running.out()).toContain('it has no id');
  expect(paths).toContainEqual(expect.stringMatching(/^\/items\/\d+$/));
});

test('init --reference leaves room for a fault of the nemesis with every seed', async () => {
  const { lines, scenario } = await uncommented(['--reference']);
  expect(lines).toBe(5);
  for (let seed = 0; seed < 200; seed++)
    expect(faultsOf(scenario as ValidScenario, seed)).toContainEqual(expect.objectContaining({ by: 'nemesis' }));
});

const api = { image: 'shop', ports: ['8080'] };

test
  .runIf(needing('Docker Compose', composeProgram() !== undefined, 'init --compose'))
  .each([
    [{ api }],
    [{ api: { ...api, depends_on: ['db'] }, db: { image: 'postgres' } }],
    [{ client: api }],
    [{ db: { image: 'postgres', ports: ['5432'] } }],
  ])('init --compose of %j', async (services) => {
  const { scenario } = await uncommented(['--compose', 'compose.yaml'], services);
  expect(scenario?.faults.map(({ kind }) => kind).toSorted()).toEqual(['crash', 'latency', 'partition']);
});
