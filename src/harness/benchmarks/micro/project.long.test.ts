// Files for tinybench and mitata, and for vitest in a project that lacks it.

import { expect, test } from 'vitest';
import { outcomesOf, Project } from './testing/project.ts';

const LOG = `import { appendFileSync } from 'node:fs';
let last;
const log = (word) => { if (word !== last) appendFileSync('log', (last = word) + ' '); return word; };`;

/** Makes time pass on the clock of the measurement, exactly and at once. */
const PASS = `let passedMs = 0;
performance.now = () => passedMs;
const pass = (ms) => (passedMs += ms);`;

test("tinybench's hooks are awaited, in its order, while the file's resources are open", async () => {
  using project = new Project({
    'bench/a.js': `${LOG}
      import { Bench } from 'tinybench';
      const later = (word) => async (...words) => { await new Promise(setImmediate); log(word + ':' + words.at(-1)); };
      async function main() {
        await new Promise(setImmediate);
        const bench = new Bench({ setup: later('setup'), teardown: later('teardown') });
        bench.add('one', () => log('call'), { async: false, beforeAll: later('before'), afterAll: later('after') });
        await bench.run();
        log('closed');
        process.exit(0);
      }
      main();`,
  });
  expect(outcomesOf(await project.measure())).toEqual(['a/one: ok']);
  const phase = (mode: string) => `setup:${mode} before:${mode} call after:${mode} teardown:${mode} `;
  // The listing runs it once, and so does tinybench itself after us.
  expect(project.read('log')).toBe(`${phase('run')}closed ${phase('warmup')}${phase('run')}${phase('run')}closed `);
});

test('hooks around each call, and what mitata prepares, are not timed', async () => {
  using project = new Project({
    'bench/a.js': `${PASS}
      import { Bench } from 'tinybench';
      let isFresh = false;
      const bench = new Bench({ throws: true });
      const use = () => { if (!isFresh) throw new Error('stale'); isFresh = false; pass(1); };
      bench.add('hooked', use, { async beforeEach() { await null; pass(100); isFresh = true; }, afterEach: () => pass(50) });
      bench.add('stated', () => (pass(9), { overriddenDuration: 2 }));
      await bench.run();`,
    'bench/b.js': `${PASS}
      import { bench, group, run, summary } from 'mitata';
      group('sort', () => summary(() => {
        bench('of $size', function* (state) { pass(100); yield () => pass(state.get('size')); }).args('size', [3, 4]);
        bench('fresh', function* () { yield { [0]: () => (pass(100), 5), bench: (ms) => pass(ms) }; });
      }));
      bench('loop', (state) => { pass(100); for (const _ of state) pass(6); });
      bench('manual', function* () { yield { manual: () => (pass(1), 7e6) }; });
      await run();`,
  });
  project.link('mitata');
  const medians = (await project.measure()).map(({ id, nanoseconds, error }) => [
    id,
    error ?? Math.round((nanoseconds?.median ?? NaN) / 1e6),
  ]);
  expect(Object.fromEntries(medians)).toMatchObject({
    'a/hooked': 1,
    'a/stated': 2,
    'b/sort-fresh': 5,
    'b/loop': 6,
    'b/manual': 7,
  });
  expect(medians.map(([id]) => id)).toEqual(expect.arrayContaining(['b/sort-of-3', 'b/sort-of-4']));
});

test('without vitest, benchmarks, tables, hooks and JSON work', async () => {
  using project = new Project({
    'rows.json': '[{ "name": "small" }, { "name": "large" }]',
    'a.bench.ts': `${LOG}
      import { afterAll, afterEach, beforeAll, beforeEach, bench, describe } from 'vitest';
      import rows from './rows.json';
      beforeAll(() => log('first'));
      afterAll(() => log('last'));
      describe.each(rows)('$name', async ({ name }) => {
        await null;
        beforeEach(async () => log('['));
        afterEach(() => log(']'));
        bench('sum', () => log(name));
        bench.skip('never', () => log('never'));
      });`,
    'b.bench.js': "test('JSON', async ({ bench }) => { await bench('parse', () => JSON.parse('[1]')).run(); });",
  });
  expect(outcomesOf(await project.measure())).toEqual(['a/small-sum: ok', 'a/large-sum: ok', 'b/json-parse: ok']);
  expect(project.read('log')).toBe('first last first [ small ] [ large ] last ');
});

const GOOD = "import { Bench } from 'tinybench'; await new Bench().add('parse', () => JSON.parse('[1]')).run();";

test('what cannot be supported is refused by name, and what is not run is listed', async () => {
  using project = new Project({
    'bench/helper.js': 'export const sizes = [1];',
    'bench/many.js': GOOD.replace('Bench()', "Bench({ concurrency: 'task' })"),
    'bench/old.js': "import Benchmark from 'benchmark';",
    'benchmarks/far.js': GOOD,
    'empty.bench.js': '',
    'mock.bench.js': "import { bench, vi } from 'vitest'; vi.mock('./a.js'); bench('a', () => {});",
    'page.bench.tsx': "import { bench } from 'vitest';",
    'web/a.bench.js': "import { bench } from 'vitest'; bench('a', () => {});",
    'web/vitest.config.js': 'export default { resolve: { alias: {} } };',
  });
  expect(outcomesOf(await project.measure())).toEqual([
    "many/parse: failed: tinybench's option concurrency: 'task' is not supported: calls are measured one by one. Remove that option",
    'mock.bench.js: failed: mock.bench.js cannot be loaded: vi.mock needs vitest itself: install vitest in this project',
    expect.stringContaining('alias in web/vitest.config.js needs vitest itself'),
    "benchmarks/far.js: skipped: it is not in bench/, and not named *.bench.*: add --benchmarks 'benchmarks/far.js'",
    'bench/old.js: skipped: it uses benchmark; only vitest, tinybench and mitata are supported. Port the file to one of them to measure it',
    'empty.bench.js: skipped: it exports no suite, and runs no benchmark of vitest, tinybench or mitata. Add a benchmark to the file, or rename the file if it is not meant to have one',
    'page.bench.tsx: skipped: JSX needs vitest itself: install vitest in this project',
  ]);
});

test('a broken file fails only if the filter may mean it', async () => {
  using project = new Project({ 'bench/good.js': GOOD, 'bench/parser.js': 'export default {', 'bench/other.js': 'throw 1;' });
  const statuses = async (filter: string) => (await project.measure(filter)).map(({ id, status }) => `${id} ${status}`);
  expect(await statuses('good/')).toEqual(['good/parse ok', 'bench/parser.js skipped', 'bench/other.js skipped']);
  expect(await statuses('parse')).toEqual(['good/parse ok', 'bench/parser.js failed', 'bench/other.js skipped']);
});

test('suites take turns for three repeats in fresh processes, and are counted only in the first', async () => {
  const suite = (name: string) => `${LOG}
    export default { prepare: () => (log('${name}'), { benchmarks: [{
      name: 'work', operation: () => JSON.parse('[1, 2, 3, {}]'), count: () => (log('count'), { operations: 1, counted: { calls: 1 } }),
    }] }) };`;
  using project = new Project({ 'bench/a.js': suite('a'), 'bench/b.js': suite('b') });
  const measured = { status: 'ok', counts: { counted: { calls: 1 } }, repeatMedians: expect.any(Array) };
  expect(await project.measure('', 150)).toMatchObject([measured, measured]);
  expect(project.read('log')).toBe('a count b count a b a b ');
});

test('a suite that ends its process fails alone', async () => {
  const suite = (body: string) =>
    `export default { prepare: () => ({ benchmarks: [{ name: 'work', operation: () => ${body} }] }) };`;
  using project = new Project({ 'bench/a.js': suite('process.exit(0)'), 'bench/b.js': suite('[]') });
  expect(outcomesOf(await project.measure())).toEqual([
    expect.stringContaining('failed: bench/a.js ended its process'),
    'b/work: ok',
  ]);
});
