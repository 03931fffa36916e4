// The gate measures only the benchmarks that a change can affect, and still finds every slowdown.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import { gateSchema } from '../../../src/harness/result/documents/gate.ts';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';

function commit(repository: GatedRepository, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(repository.folder, path)), { recursive: true });
    writeFileSync(join(repository.folder, path), text);
  }
  repository.git('add', '--all');
  repository.git('-c', 'user.name=t', '-c', 'user.email=t@t', 'commit', '--quiet', '--no-gpg-sign', '-m', 'x');
}

const gate = (repository: GatedRepository, ...args: string[]) => windtunnelIn(repository.folder, ['gate', ...args]);

const suite = (head: string) => `${head}
  function operation() { let sum = 0; for (let step = 0; step < steps; step++) sum += Math.sqrt(step); return sum; }
  export default { prepare: () => ({ benchmarks: [{ name: 'sum', operation }] }) };`;

// The gate stops at its first regression, so each kind of change needs a gate of its own.
test.each([
  ['indirect', 'src/', undefined],
  ['data', 'data/', undefined],
  ['package', 'vendor/', 'bench/package.mjs is measured, because it uses node_modules/dep/'],
])(
  'finds the slowdown of the benchmark %s, whose change is in %s',
  { tags: 'nightly', timeout: 600_000 },
  async (name, changed, explanation = '') => {
    using repository = new GatedRepository();
    const withSteps = (steps: number) => ({
      'src/inner.mjs': `export const steps = ${steps};`,
      'data/steps.txt': String(steps),
      'vendor/dep/package.json': JSON.stringify({ name: 'dep', version: `1.0.${steps}` }),
      'vendor/dep/index.js': `exports.steps = ${steps};`,
    });
    commit(repository, {
      ...withSteps(300),
      '.gitignore': 'node_modules\nresults\n',
      // npm then installs a copy, as from a registry. The benchmark never reads the folder vendor.
      '.npmrc': 'install-links=true\n',
      'package.json': JSON.stringify({ dependencies: { dep: 'file:vendor/dep' } }),
      'src/outer.mjs': "export * from './inner.mjs';",
      'bench/indirect.mjs': suite("import { steps } from '../src/outer.mjs';"),
      'bench/data.mjs': suite("import fs from 'node:fs'; const steps = Number(fs.readFileSync('data/steps.txt', 'utf8'));"),
      'bench/package.mjs': suite("import { steps } from 'dep';"),
      'bench/other.mjs': suite('const steps = 300;'),
    });
    commit(repository, Object.fromEntries(Object.entries(withSteps(3_000)).filter(([path]) => path.startsWith(changed))));
    const { code, out, err } = await gate(repository, '--base', 'HEAD~1', '--format', 'json');
    const subjects = gateSchema.parse(JSON.parse(out)).subjects.filter(({ figure }) => figure === '');
    const rows = subjects.map(({ id, verdict, unaffected, first }) => [id, verdict, unaffected, first?.rounds.length > 0]);
    expect(rows).toContainEqual([`${name}/sum`, 'slower', undefined, true]);
    expect(rows).toContainEqual(['other/sum', 'skipped', true, false]);
    expect(code).toBe(94);
    expect(err).toContain(explanation);
  },
);

test('among many files, the likely one fails the gate alone, and its row names the function', { timeout: 300_000 }, async () => {
  using repository = new GatedRepository();
  const library = (steps: number) => ({
    'src/total.mjs': `export function total() { let sum = 0; for (let at = 0; at < ${steps}; at++) sum += Math.sqrt(at); return sum; }`,
  });
  const others = Array.from({ length: 30 }, (_, at) => [`benchmarks/other-${at}.mjs`, "import 'tinybench'; throw 'loaded';"]);
  commit(repository, {
    ...library(1_000),
    ...(Object.fromEntries(others) as Record<string, string>),
    '.gitignore': 'results\n',
    'benchmarks/sums.mjs': `import { Bench } from 'tinybench'; import { total } from '../src/total.mjs';
      await new Bench().add('all', () => total()).run();`,
  });
  commit(repository, library(100_000));
  const { code, out } = await gate(repository, '--base', 'HEAD~1', '--format', 'json');
  const { subjects, broken, skipped } = gateSchema.parse(JSON.parse(out));
  expect([code, broken, skipped?.map(({ file }) => file)]).toEqual([94, [], ['30 other benchmark files']]);
  expect(subjects).toMatchObject([{ id: 'sums/all', verdict: 'slower' }]);
  expect(subjects[0]?.grown?.[0]?.name).toBe('total src/total.mjs');
});

test('passes if nothing is affected, but --all, --inject and --base HEAD measure', { timeout: 300_000 }, async () => {
  using repository = new GatedRepository();
  commit(repository, { '.gitignore': 'results\n', 'bench/other.mjs': suite('const steps = 300;') });
  commit(repository, { 'README.md': 'new', '.nvmrc': '24', 'src/tax.ts': '' });
  const { code, out, err } = await gate(repository, '--base', 'HEAD~1', '--strict');
  expect([code, out]).toEqual([0, expect.stringMatching(/^not affected {2}other\/sum$[^]*✓ no benchmark is affected/m)]);
  expect(out).toMatch(/^changed, but not read {2}\.nvmrc, src\/tax\.ts\. If a benchmark/m);
  expect(err).toMatch(/^gate {2}checking out /);
  writeFileSync(join(repository.folder, 'README.md'), 'not committed');
  for (const args of [['HEAD~1', '--all'], ['HEAD~1', '--inject', '20%'], ['HEAD']]) {
    const cutShort = await gate(repository, '--budget', '1ms', '--base', ...args);
    expect([cutShort.code, cutShort.out], args.join(' ')).toEqual([96, expect.stringMatching(/other\/sum .* undecided/)]);
  }
});

test('says that there is no benchmark before it installs anything', async () => {
  using repository = new GatedRepository();
  const manifest = { dependencies: { gone: 'file:missing.tgz' } };
  commit(repository, {
    'package.json': JSON.stringify(manifest),
    'bench/old.js': "import 'benny';",
    'perf/a.js': "import 'tinybench';",
  });
  const { code, err } = await gate(repository, '--base', 'HEAD');
  expect([code, err]).toEqual([1, expect.stringMatching(/no benchmark in [^]*add --benchmarks 'perf\/a.js'[^]*it uses benny/)]);
  expect((await gate(repository, '--base', 'HEAD', '--benchmarks', 'perf')).err).toContain('npm install');
});
