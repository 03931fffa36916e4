// Files for tinybench and mitata, and for vitest in a project that lacks it.

import { execFileSync } from 'node:child_process';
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
  expect(project.read('log')).toBe('first last first [ small ] last first [ large ] last ');
});

const GOOD = "import { Bench } from 'tinybench'; await new Bench().add('parse', () => JSON.parse('[1]')).run();";

test('what cannot be supported is refused by name, and what is not run is listed', async () => {
  using project = new Project({
    'bench/helper.js': 'export const sizes = [1];',
    'bench/many.js': GOOD.replace('Bench()', "Bench({ concurrency: 'task' })"),
    'bench/old.js': "import benny from 'benny';",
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
    'bench/old.js: skipped: it uses benny; only vitest, tinybench, mitata and Benchmark.js are supported. Port the file to one of them to measure it',
    'empty.bench.js: skipped: it exports no suite, and runs no benchmark of vitest, tinybench, mitata or Benchmark.js. Add a benchmark to the file, or rename the file if it is not meant to have one',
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

/** Each benchmark logs its name, and the names of those that were called before it in its process. */
const CALLERS = `${LOG}
const called = new Set();
const work = (name) => () => log([...called.add(name)].join('+'));`;

test.each([
  ['a suite', "export default { prepare: () => ({ benchmarks: ['a', 'b'].map((name) => ({ name, operation: work(name) })) }) };"],
  ['tinybench', "import { Bench } from 'tinybench';\nfor (const name of 'ab') await new Bench().add(name, work(name)).run();"],
  [
    'vitest',
    "import { test } from 'vitest';\nfor (const name of 'ab') test(name, ({ bench }) => bench('it', work(name)).run());",
  ],
])('in %s, no other benchmark is called in the process that measures one', async (_, source) => {
  using project = new Project({ 'x.bench.js': `${CALLERS}\n${source}` });
  project.link('vitest');
  expect(await project.measure()).toMatchObject([{ status: 'ok' }, { status: 'ok' }]);
  // A listing comes first, and may call both.
  expect(project.read('log').replace(/^a a\+b /, '')).toBe('a b ');
});

test('a benchmark that fails without the call of an earlier one gets that call', async () => {
  using project = new Project({
    'bench/codec.js': `import { Bench } from 'tinybench';
      let text;
      await new Bench().add('encode', () => (text = JSON.stringify([1]))).run();
      await new Bench().add('decode', () => JSON.parse(text)).run();`,
  });
  expect(outcomesOf(await project.measure())).toEqual(['codec/encode: ok', 'codec/decode: ok']);
});

test('a filter loads no file whose titles cannot match it', async () => {
  using project = new Project({ 'bench/good.js': GOOD, 'bench/other.js': `${LOG}\nlog('loaded');\n${GOOD}` });
  expect(outcomesOf(await project.measure('good'))).toEqual(['good/parse: ok']);
  expect(project.read('log')).toBe('');
});

test('CommonJS files in a folder such as benchmarks/ run if the usual places have none', async () => {
  using project = new Project({
    'package.json': '{}',
    'benchmarks/data.js': "throw new Error('no benchmark');",
    'benchmarks/json.js': `const { Bench } = require('tinybench');
      const bench = new Bench().add('parse', () => JSON.parse('[1]'));
      bench.run().then(() => console.table(bench.table()));`,
  });
  expect(outcomesOf(await project.measure())).toEqual(['json/parse: ok']);
});

test(
  'Benchmark.js runs with the data of each synchronous run, deferred calls, chained suites and code in strings',
  { timeout: 180_000 },
  async () => {
    using project = new Project({
      'bench/sizes.cjs': `const Benchmark = require('benchmark');
      if (process.argv.slice(1).join() !== __filename) process.exit(1);
      for (var size of [1, 2])
        new Benchmark.Suite('of ' + size).add('sum', () => require('node:fs').writeFileSync('size', String(size))).run();
      size = 0;`,
      'bench/awaited.js': `import Benchmark from 'benchmark';
      const run = (name) => new Promise((resolve) => new Benchmark.Suite().add(name, () => JSON.parse('[1]')).on('complete', resolve).run());
      void (async () => { for (const name of ['one', 'two']) await run(name); })();`,
      'bench/strings.cjs': `const Benchmark = require('benchmark');
      global.fs = require('node:fs');
      new Benchmark.Suite()
        .add({ name: 'counts', setup: 'var calls = 0', fn: 'calls++; JSON.parse("[1]");', teardown: 'fs.writeFileSync("called", String(calls > 1))' })
        .add({ name: 'parses', fn: 'var list = JSON.parse("[1]")' })
        .add({ name: 'waits', defer: true, fn: 'setImmediate(() => deferred.resolve())' })
        .run();`,
      'bench/chain.js': `import Benchmark from 'benchmark';
      const later = (deferred) => setImmediate(() => deferred.resolve());
      new Benchmark.Suite()
        .add('waits', { defer: true, fn: later })
        .on('complete', function () {
          console.log(this.filter('fastest')[0].name);
          new Benchmark('next', () => JSON.parse('[1]')).run({ async: true });
        })
        .run({ async: true });`,
    });
    execFileSync('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline', 'benchmark@2'], { cwd: project.folder });
    expect(outcomesOf(await project.measure('awaited/two'))).toEqual(['awaited/two: ok']);
    expect(outcomesOf(await project.measure('chain'))).toEqual(['chain/waits: ok', 'chain/next: ok']);
    expect(outcomesOf(await project.measure('sizes/of-1'))).toEqual(['sizes/of-1-sum: ok']);
    expect(project.read('size')).toBe('1');
    const strings = await project.measure('strings');
    expect(outcomesOf(strings)).toEqual(['counts', 'parses', 'waits'].map((name) => `strings/${name}: ok`));
    expect(strings).toMatchObject(Array.from({ length: 3 }, () => ({ group: { name: 'group 1' } })));
    expect(project.read('called')).toBe('true');
  },
);

test("a file that calls tinybench's runSync is measured", async () => {
  using project = new Project({ 'bench/sync.js': GOOD.replace('await ', '').replace('run()', 'runSync()') });
  expect(outcomesOf(await project.measure())).toEqual(['sync/parse: ok']);
});
