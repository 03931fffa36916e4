import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { known } from '../../../../runtime/assert.ts';
import { loadScenarios } from '../../../scenario/discover.ts';
import { containers, etcd, external, type System } from '../../../scenario/scenario.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import { definition } from '../../../systems/services/options.ts';
import type { ValidProcesses } from '../../../systems/kinds/processes/options.ts';
import { sidesOf } from './scenario-sides.ts';
import type { Trees } from '../../trees/trees.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-sides-'));
  for (const tree of ['checkout', 'base', 'head']) {
    mkdirSync(join(folder, tree, 'load'), { recursive: true });
    writeFileSync(join(folder, tree, 'package.json'), '{ "type": "module" }');
  }
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const LOADS = { a: { executor: 'constant-vus', vus: 1, duration: '10s', workload: { kind: 'http', url: '/' } } };

function write(tree: string, program: string): string {
  const path = join(folder, tree, 'load/kv.js');
  const system = { kind: 'processes', services: { api: { command: [program] } } };
  writeFileSync(path, `export default ${JSON.stringify({ name: 'kv', description: 'x', system, loads: LOADS })};`);
  return path;
}

const treesOf = () => {
  const tree = (name: string) => ({ folder: join(folder, name), project: join(folder, name), commit: name, dirty: false });
  return { base: tree('base'), head: tree('head'), checkout: join(folder, 'checkout') } satisfies Trees;
};

const programOf = (system: unknown) => (system as ValidProcesses).services[0]?.[definition].command;

test('either side starts what its commit says, in its own folder', async () => {
  const [scenario] = await loadScenarios([write('checkout', 'new')], folder);
  if (scenario === undefined) throw new Error('it was not loaded');
  write('head', 'new');
  // Without a scenario of its own, BASE starts the system of the checkout.
  const added = await sidesOf(scenario, treesOf());
  expect(programOf(added.base.system)).toEqual(['new']);
  expect(added.base.systemFolder).toBe(join(folder, 'base/load'));
  write('base', 'old');
  const { base, head } = await sidesOf(scenario, treesOf());
  expect([programOf(base.system), programOf(head.system)]).toEqual([['old'], ['new']]);
  expect(head.systemFolder).toBe(join(folder, 'head/load'));
});

test.each<[System, string]>([
  [external({ httpEndpoints: ['127.0.0.1:1'] }), 'external'],
  [etcd(), 'etcd'],
  [containers({ api: { image: 'api', port: 80 } }), 'containers'],
])('a system that comes from neither commit is refused: %o', async (system, name) => {
  const scenario = validateScenario({ name: 'kv', description: 'x', system, loads: LOADS }, 'kv', join(folder, 'kv.js'));
  await expect(sidesOf(scenario, treesOf())).rejects.toThrow(`its system (${name}) is the same for both commits`);
});

test('a bare k6 script is refused, with the scenario to write', async () => {
  const path = join(folder, 'checkout', 'load.js');
  writeFileSync(path, "import http from 'k6/http';\nexport default function () { http.get('http://127.0.0.1:1/'); }");
  const [scenario] = await loadScenarios([path], folder);
  await expect(sidesOf(known(scenario, 'it is loaded'), treesOf())).rejects.toThrow(/starts no system.*loads: k6Script\(/);
});
