import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { known } from '../../runtime/assert.ts';
import { loadScenarios } from './discover.ts';
import { workloadsWithFunctions } from './written-parts.ts';
import { variablesOf } from './variables.ts';

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'windtunnel-variant-')));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
mkdirSync(join(folder, 'bugs'));
writeFileSync(join(folder, 'nothing.mjs'), 'export default 5;');
writeFileSync(
  join(folder, 'base.mjs'),
  `const workload = { kind: 'set', client: () => ({ token: process.env.VARIANT_TOKEN }) };
  export default {
    name: 'base', description: 'the base',
    loads: {
      votes: { executor: 'constant-vus', vus: 8, duration: '30s', workload },
      other: { executor: 'constant-vus', vus: 1, duration: '30s', workload },
    },
    nemesis: { every: '5s', lasts: '1s', mix: [{ kind: 'latency', target: 'n2', delay: '7ms', weight: 3 }] },
  };`,
);

let files = 0;
async function load(options: string, name = `${++files}.mjs`) {
  writeFileSync(join(folder, 'bugs', name), `export default { basedOn: '../base.mjs', ${options} };`);
  const [scenario] = await loadScenarios([join(folder, 'bugs', name)], folder);
  return known(scenario, 'one was loaded');
}

test('a variant changes loads and faults, and keeps the functions and variables of its scenario', async () => {
  vi.stubEnv('VARIANT_TOKEN', 'secret');
  const scenario = await load("loads: { votes: { vus: 2 } }, faults: [{ like: 'nemesis.mix[0]', at: '3s', duration: '2s' }]");
  expect(scenario).toMatchObject({
    name: 'base',
    basedOn: join(folder, 'base.mjs'),
    loads: { votes: { vus: 2, durationMs: 30_000 } },
    faults: [{ kind: 'latency', target: 'n2', delay: 7, atMs: 3_000 }],
  });
  expect(scenario.nemesis).toBeUndefined();
  expect([...(await workloadsWithFunctions(scenario)).keys()]).toEqual(['votes']);
  expect(variablesOf(scenario)).toEqual(['VARIANT_TOKEN']);
  vi.unstubAllEnvs();
});

test('a variant of a variant has the changes of both', async () => {
  await load('loads: { votes: { vus: 2 } }', 'first.mjs');
  const scenario = await load("basedOn: './first.mjs', name: 'second'");
  expect(scenario).toMatchObject({
    name: 'second',
    basedOn: join(folder, 'base.mjs'),
    loads: { votes: { vus: 2 } },
    nemesis: {},
  });
});

test.for([
  ["basedOn: './gone.mjs'", 'basedOn ./gone.mjs: cannot be loaded: there is no such file'],
  ["basedOn: '../nothing.mjs'", 'basedOn must name a scenario with loads'],
  ['basedOn: 5', "basedOn must be the path of a scenario's module"],
  ['system: {}', 'system cannot be combined with basedOn'],
  ['loads: { vote: {} }', 'loads.vote is not in ../base.mjs: it has votes, other'],
  ['loads: { votes: 2 }', 'loads.votes must be the options that change'],
  ['loads: { votes: { vus: 0 } }', 'loads.votes.vus'],
  ["faults: [{ like: 'faults[0]' }]", 'faults[0].like must name a fault of ../base.mjs'],
] as const)('%s is refused', async ([options, message]) => {
  await expect(load(options)).rejects.toThrow(message);
});

test('a variant of itself is refused', async () => {
  await expect(load("basedOn: './circle.mjs'", 'circle.mjs')).rejects.toThrow('basedOn is circular');
});

test('a variant keeps the variables that the modules of its k6 script read', async () => {
  vi.stubEnv('SCRIPT_THING', 'secret');
  writeFileSync(join(folder, 'thing.js'), 'export const thing = __ENV.SCRIPT_THING;');
  writeFileSync(join(folder, 'load.js'), "import 'k6'; import { thing } from './thing.js'; export default () => thing;");
  writeFileSync(
    join(folder, 'scripted.mjs'),
    `import { external, k6Script } from '@windtunnel/harness/scenario';
    export default { name: 'scripted', description: 'x', system: external(), loads: k6Script('./load.js') };`,
  );
  expect(variablesOf(await load("basedOn: '../scripted.mjs'"))).toEqual(['SCRIPT_THING']);
  vi.unstubAllEnvs();
});
