// Files for vitest, with the vitests of other people.
// Every supported major version runs at night. VITESTS=3.0.0,4.0.0 installs other versions.

import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { Random } from '../../../../runtime/random.ts';
import { nightly } from '../../../../runtime/testing/nightly.ts';
import { listBenchmarks, prepareBenchmark } from './benchmarks.ts';
import { playPairedRound } from './paired-round.ts';
import { outcomesOf, Project } from '../../../benchmarks/micro/testing/project.ts';
import { serveVitest } from '../../../benchmarks/micro/runners/vitest-servers.ts';

const OURS = '5';
const VERSIONS = process.env['VITESTS']?.split(',') ?? [...nightly('1.6.1', '2.1.9', '3.2.4', '4.1.9'), OURS];

const FILES = {
  'vitest.config.js': `export default {
    resolve: { alias: { '@shop': new URL('./src', import.meta.url).pathname } },
    define: { __SIZE__: '3' },
    test: {
      pool: 'threads',
      env: { SHOP: 'open' },
      setupFiles: ['./set-up.js'],
      globalSetup: ['./global.js'],
      benchmark: { include: ['**/*.bench.*', 'perf/*.js'], exclude: ['**/node_modules/**', 'src/old.bench.js'] },
    },
  };`,
  'tsconfig.json': '{ "compilerOptions": { "jsx": "react", "jsxFactory": "h" } }',
  'set-up.js': 'globalThis.isSetUp = true;',
  'global.js': `import { appendFileSync } from 'node:fs';
    export const setup = () => appendFileSync('global.log', 'up ');
    export const teardown = () => appendFileSync('global.log', 'down');`,
  'src/mailer.js': "export const send = () => { throw new Error('the real mailer'); };",
  'src/late.js': 'export const late = 1;',
  'src/sizes.json': '{ "sizes": [1, 2] }',
  'src/old.bench.js': "import 'vitest'; throw new Error('excluded');",
  'src/broken.bench.js': "import 'vitest'; import './nowhere.js';",
};

describe.each(VERSIONS)('vitest %s', (version) => {
  const isNew = Number.parseInt(version) >= 5;
  const head = `import { afterAll, beforeAll, beforeEach, describe, expect, vi, ${isNew ? 'test' : 'bench'} } from 'vitest';`;
  const bench = (name: string, body: string) =>
    isNew ? `test('${name}', async ({ bench }) => { await bench('it', ${body}).run(); });` : `bench('${name} it', ${body});`;
  const project = new Project({
    ...FILES,
    'perf/other.js': `${head}\n${bench('found', '() => JSON.parse("[1]")')}`,
    'src/shop.bench.tsx': `${head}
      import { send } from '@shop/mailer.js';
      import { sizes } from './sizes.json';
      vi.mock('./mailer.js', () => ({ send: vi.fn(() => 'mocked') }));
      const h = (tag: string) => tag;
      let stock = 0;
      beforeAll(async () => { await new Promise(setImmediate); stock = 1; });
      ${bench('loads', `() => expect([send(), sizes, __SIZE__, <p />, process.env.SHOP, isSetUp, stock]).toEqual(['mocked', [1, 2], 3, 'p', 'open', true, 1])`)}
      ${bench('imports', `async () => expect((await import('./late.js')).late).toBe(1)`)}
      describe.each([{ name: 'малый', size: 1 }, { name: '大', size: 2 }])('$name', ({ size }) => {
        let [all, each] = [0, 0];
        beforeAll(async () => { await null; all = size; });
        beforeEach(async () => { await null; each = size; vi.useFakeTimers(); return () => vi.useRealTimers(); });
        ${bench('row', '() => expect([all, each]).toEqual([size, size])')}
      });
      describe.skip('never', () => { ${bench('runs', '() => {}')} });`,
  });
  let problem: string | undefined;
  beforeAll(() => {
    if (version === OURS) return project.link('vitest');
    const args = ['install', '--no-audit', '--no-fund', '--prefer-offline', '--ignore-scripts', `vitest@${version}`];
    const { status, stderr } = spawnSync('npm', args, { cwd: project.folder, encoding: 'utf8' });
    if (status !== 0) problem = `SKIPPED: vitest ${version} cannot be installed: ${stderr}`;
    if (problem !== undefined) process.stderr.write(`${problem}\n`);
  }, 180_000);
  afterAll(() => project[Symbol.dispose]());

  test('a file gets its mocks, its hooks and the configuration', { timeout: 180_000 }, async ({ skip }) => {
    skip(problem !== undefined, problem);
    expect(outcomesOf(await project.measure())).toEqual([
      'perf-other/found-it: ok',
      'shop/loads-it: ok',
      'shop/imports-it: ok',
      'shop/малый-row-it: ok',
      'shop/大-row-it: ok',
      expect.stringMatching(/^src\/broken.bench.js: failed: src\/broken.bench.js cannot be loaded: .*nowhere/),
      "src/old.bench.js: skipped: vitest's configuration leaves it out: to measure it, change benchmark.include or benchmark.exclude there",
    ]);
    // Once for all files. vitest 5 runs it for the root, and again for its project of benchmarks.
    expect(project.read('global.log')).toBe(isNew ? 'up up downdown' : 'up down');
  });

  // The option `projects` came with vitest 3.
  const roots = Number.parseInt(version) < 3 ? ['.'] : ['workspace', '.'];
  test.for(roots)(
    'in %s, imports cost nothing but stay live, and the cost of a mock is found',
    { tags: 'nightly', timeout: 180_000 },
    async (root, { skip }) => {
      skip(problem !== undefined, problem);
      const folder = `imports/${root === '.' ? 'plain' : root}`;
      const loop = (name: string) => `() => { let s = 1; for (let i = 0; i < 1000; i++) s = ${name}(s); return s; }`;
      const files = {
        'vitest.config.js': `export default { test: { ${root === '.' ? '' : "projects: [{ test: { name: 'a' } }]"} } };`,
        'mix.js': `export const mix = (x) => Math.imul(x ^ (x >>> 15), 0x2c1b3c6d);
        export let step = () => 0;
        export function advance() { const next = step() + 1; [step] = [() => next]; }`,
        'index.js': "export * from './mix.js'; export { step as current } from './mix.js';",
        'mocked.js': 'export const fake = undefined;',
        'a.bench.js': `${head}
        import { advance, current, mix } from './index.js';
        import { fake } from './mocked.js';
        vi.mock('./mocked.js', () => ({ fake: (x) => x ^ 5 }));
        ${bench('imported', loop('mix'))}
        ${bench('live', "() => { const before = current(); advance(); if (current() === before) throw new Error('stale'); }")}
        ${bench('mocked', loop('fake'))}`,
      };
      project.write(Object.fromEntries(Object.entries(files).map(([name, text]) => [`${folder}/${name}`, text])));
      onTestFinished(() => rmSync(join(project.folder, folder), { recursive: true }));
      await using _ = serveVitest();
      const projects = { base: project.folder, head: project.folder };
      const around = { clock: systemClock, signal: new AbortController().signal, random: new Random(1), core: undefined };
      const { both } = await listBenchmarks(projects, { patterns: [`${folder}/a.bench.js`] }, around);
      const shares: number[] = [];
      for (const each of both) shares.push((await prepareBenchmark(each, projects, undefined, around)).importShare);

      // The shares come from counted reads, so 0 means that no getter and no proxy was called.
      expect(shares.map((share) => share > 0)).toEqual([false, true, true]);
    },
  );

  test('the gate measures it', { timeout: 180_000 }, async ({ skip }) => {
    skip(problem !== undefined, problem);
    await using _ = serveVitest();
    const projects = { base: project.folder, head: project.folder };
    const around = { clock: systemClock, signal: new AbortController().signal, random: new Random(1), core: undefined };
    const { both, broken } = await listBenchmarks(projects, { filter: 'shop/大' }, around);
    expect([both.map(({ id }) => id), broken]).toEqual([['shop/大-row-it'], []]);
    const { samples } = await playPairedRound(
      (await prepareBenchmark(known(both[0], 'it was listed'), projects, undefined, around)).pair,
      around,
    );
    expect(Math.min(samples.base.length, samples.head.length)).toBeGreaterThanOrEqual(3);
  });
});
