import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { loadScenarios } from './discover.ts';

const SCENARIO = join(import.meta.dirname, 'scenario.ts');
let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-own-kinds-'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Loads a scenario with this fault and these exports. */
async function load(name: string, exports: string, fault: string) {
  const path = join(folder, `${name}.ts`);
  writeFileSync(
    path,
    `import { defineFault, positive } from '${SCENARIO}';
    ${exports}
    export default { name: '${name}', description: 'A test.',
      loads: { a: { executor: 'constant-vus', vus: 1, duration: '20s', workload: { kind: 'set' } } },
      faults: [{ at: '5s', duration: '1s', ${fault} }] };`,
  );
  const [scenario] = await loadScenarios([path], folder);
  return scenario;
}

const descriptor = (kind: string) =>
  `defineFault({ kind: '${kind}', summary: 'a', provenBy: 'b', befalls: 'members', needs: ['processes'],
    options: { rate: positive().default(2) }, begin: async () => ({ proof: () => [] }) })`;

test('a fault that the file exports has its defaults, and may be exported by several files', async () => {
  writeFileSync(
    join(folder, 'shared.ts'),
    `import { defineFault, positive } from '${SCENARIO}'; export const own = ${descriptor('flood')};`,
  );
  for (const name of ['first', 'second']) {
    const scenario = await load(name, "export { own } from './shared.ts';", "kind: 'flood', target: 'leader'");
    expect(scenario?.faults).toEqual([{ kind: 'flood', target: 'leader', rate: 2, atMs: 5_000, durationMs: 1_000 }]);
  }
});

test.each([
  [
    'an option that it does not have',
    'drought',
    "kind: 'drought', target: 'n1', rates: 3",
    "faults[0] has no option 'rates'; did you mean 'rate'?",
  ],
  ['a value that is not right', 'storm', "kind: 'storm', target: 'n1', rate: 0", 'faults[0].rate must be a number > 0, not 0'],
  ['a member that there is not', 'frost', "kind: 'frost', target: 'n7'", "not 'n7'"],
  ['its name misspelt', 'tempest', "kind: 'tempst', target: 'n1'", "not 'tempst'; did you mean 'tempest'?"],
  ['the name of a built-in one', 'crash', "kind: 'crash', target: 'n1'", "the kind of the fault own must not be 'crash'"],
  ['a name that is none', 'Big Bang', "kind: 'crash', target: 'n1'", "such as 'flush-cache', not 'Big Bang'"],
])('is refused with %s', async (_what, kind, fault, message) => {
  const name = `refused-${kind.toLowerCase().replaceAll(' ', '-')}`;
  await expect(load(name, `export const own = ${descriptor(kind)};`, fault)).rejects.toThrow(message);
});

test('a fault that needs an unknown part is refused', async () => {
  const exported = `export const own = ${descriptor('hail').replace("'processes'", "'process-control'")};`;
  await expect(load('unknown-part', exported, "kind: 'hail', target: 'n1'")).rejects.toThrow(
    "the fault 'hail' needs 'process-control', which no system has. The parts are: processes,",
  );
});
