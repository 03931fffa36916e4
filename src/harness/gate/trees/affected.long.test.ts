// Every way in which a benchmark can depend on a changed file must make it affected.

import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { Project } from '../../benchmarks/micro/testing/project.ts';
import { findEffects } from './affected.ts';

type Files = Readonly<Record<string, string>>;

const suite = (benchmark: string, head = '') => `import fs from 'node:fs'; ${head}
  export default { prepare: () => ({ benchmarks: [{ name: 'a', ${benchmark} }] }) };`;

/** Returns the files of `common` in the folder bench that are not affected, and the notes. */
async function unaffected(common: Files, before: Files, after: Files, key = 'a', limitMs?: number) {
  using base = new Project({ ...common, ...before });
  using head = new Project({ ...common, ...after });
  if (key !== 'a') for (const project of [base, head]) project.link('vitest');
  const benchmarks = Object.keys(common)
    .filter((file) => file.startsWith('bench/'))
    .map((file) => ({ id: file, files: { base: file, head: file }, names: { base: key, head: key }, edited: false }));
  const notes: string[] = [];
  const {
    unaffected: found,
    unreached,
    ranked,
  } = await findEffects(benchmarks, {
    trees: { base: { folder: base.folder, project: base.folder }, head: { folder: head.folder, project: head.folder } },
    clock: systemClock,
    signal: new AbortController().signal,
    limitMs,
    onStep() {},
    onNote: (note) => notes.push(note),
  });
  return { files: found.map(({ id }) => id), notes, unreached, ranked: [...ranked] };
}

test('only a benchmark that uses no changed path is not affected', { timeout: 180_000 }, async () => {
  const changing = (text: string) => ({
    'late.js': `export default ${text};`,
    'child.txt': text,
    'thread.js': `${text};`,
    'copied/a.txt': text,
    'unused.js': text,
  });
  const { files, notes } = await unaffected(
    {
      'same.txt': 'same',
      'listed/a.txt': '',
      'bench/quiet.js': suite("operation: () => fs.readFileSync('same.txt') + fs.existsSync('listed')"),
      'bench/late.js': suite("operation: async () => ++calls > 10 && import('../late.js')", 'let calls = 0;'),
      'bench/child.js': suite(
        "operation() {}, setUp: () => execSync('cat child.txt')",
        "import { execSync } from 'node:child_process';",
      ),
      'bench/thread.js': suite(
        "operation() {}, setUp: () => new Promise((done) => new Worker('./thread.js').on('exit', done))",
        "import { Worker } from 'node:worker_threads';",
      ),
      'bench/flag.js': suite("operation: () => fs.existsSync('flag')"),
      'bench/list.js': suite("operation: () => fs.readdirSync('listed')"),
      'bench/move.js': suite("operation() {}, setUp() { fs.renameSync('copied', 'moved'); fs.renameSync('moved', 'copied'); }"),
      'bench/process.js': suite("kind: 'process', command: ['true']"),
      'bench/throws.js': suite("operation() { throw new Error('broken'); }"),
    },
    { ...changing('1'), flag: '' },
    { ...changing('2'), 'listed/b.txt': '' },
  );
  expect(files).toEqual(['bench/quiet.js']);
  expect(notes).toEqual([
    'bench/late.js is measured, because it uses late.js.',
    'bench/child.js is measured, because it uses child.txt.',
    'bench/thread.js is measured, because it uses thread.js.',
    'bench/flag.js is measured, because it uses flag.',
    'bench/list.js is measured, because it uses listed.',
    'bench/move.js is measured, because it uses copied/a.txt.',
    'bench/throws.js is measured, because a trial run failed.',
  ]);
});

test('a benchmark that throws leaves the others of its file unaffected', { timeout: 180_000 }, async () => {
  const benchmarks = "[{ name: 'b', operation() { throw new Error('broken'); } }, { name: 'a', operation() {} }]";
  const files = { 'bench/two.js': `export default { prepare: () => ({ benchmarks: ${benchmarks} }) };` };
  using base = new Project({ ...files, 'lib.js': '1' });
  using head = new Project({ ...files, 'lib.js': '2' });
  const both = ['b', 'a'].map((id) => ({
    id,
    files: { base: 'bench/two.js', head: 'bench/two.js' },
    names: { base: id, head: id },
  }));
  const trees = { base: { folder: base.folder, project: base.folder }, head: { folder: head.folder, project: head.folder } };
  const effects = await findEffects(both, { trees, clock: systemClock, signal: new AbortController().signal, onStep() {} });
  expect(effects.unaffected.map(({ id }) => id)).toEqual(['a']);
});

test('a changed function affects a benchmark although an earlier one has made it hot', { timeout: 180_000 }, async () => {
  const ids = ['a', 'b', 'c'];
  const file = `import { slug } from '../lib.js';
    export default { prepare: () => ({ benchmarks: ${JSON.stringify(ids)}.map((name) => ({ name, operation: () => slug(name) })) }) };`;
  const tree = (ending: string) => ({
    'bench/hot.js': file,
    'lib.js': `export function slug(title) { return title.toLowerCase() + '${ending}'; }`,
  });
  using base = new Project(tree('1'));
  using head = new Project(tree('2'));
  const all = ids.map((id) => ({ id, files: { base: 'bench/hot.js', head: 'bench/hot.js' }, names: { base: id, head: id } }));
  const trees = { base: { folder: base.folder, project: base.folder }, head: { folder: head.folder, project: head.folder } };
  const effects = await findEffects(all, { trees, clock: systemClock, signal: new AbortController().signal, onStep() {} });
  expect(effects.unaffected).toEqual([]);
  expect([...effects.reached.keys()]).toEqual(ids);
});

test('a file that an earlier benchmark built from a changed one counts as changed', { timeout: 180_000 }, async () => {
  const built = suite(
    "operation() {}, setUp: () => fs.existsSync('built') ? fs.readFileSync('built') : fs.copyFileSync('source', 'built')",
  );
  const { files, notes } = await unaffected({ 'bench/a.js': built, 'bench/b.js': built }, { source: '1' }, { source: '2' });
  expect([files, notes.at(-1)]).toEqual([[], 'bench/b.js is measured, because it uses built.']);
});

test(
  'a benchmark is affected by the changed functions that it, its set-up or its thread may run',
  { timeout: 180_000 },
  async () => {
    const library = (version: number) => ({
      'lib.js': `export const same = () => 0; export function changed() { return ${version}; } export function unused() { return ${version}; }`,
    });
    const head = "import { same, changed } from '../lib.js'; import { Worker } from 'node:worker_threads';";
    const { files, notes, unreached } = await unaffected(
      {
        'bench/calls.js': suite('operation: changed', head),
        'bench/loads.js': suite('operation: same', head),
        'bench/prepares.js': suite('operation: same', `${head} changed();`),
        'bench/sets-up.js': suite('operation: same, setUp: changed', head),
        'bench/thread.js': suite(
          "operation: same, setUp: () => new Promise((done) => new Worker('./lib.js').on('exit', done))",
          head,
        ),
      },
      library(1),
      library(2),
    );
    expect([files, unreached]).toEqual([['bench/loads.js'], ['unused (lib.js)']]);
    expect(notes[0]).toBe('bench/calls.js is measured, because it uses changed (lib.js).');
  },
);

const file = (module: string) => `import { test } from 'vitest'; import value from '../${module}';
  test('t', ({ bench }) => bench('b', () => value).run());`;

test('with vitest, modules that Vite reads count, and a new file does not', { tags: 'nightly', timeout: 180_000 }, async () => {
  const common = {
    'bench/a.bench.js': file('work.js'),
    'bench/b.bench.js': file('work.js'),
    'bench/c.bench.js': file('same.js'),
    'same.js': 'export default 0;',
  };
  const changed = await unaffected(
    common,
    { 'work.js': 'export default 1;' },
    { 'work.js': 'export default 2;', 'new.md': '' },
    't > b',
  );
  expect(changed.files).toEqual(['bench/c.bench.js']);
});

test('with vitest, the configuration counts', { tags: 'nightly', timeout: 180_000 }, async () => {
  const configured = (size: number) => ({ 'vitest.config.js': `export default { define: { SIZE: ${size} } };` });
  const { notes } = await unaffected(
    { 'bench/c.bench.js': file('same.js'), 'same.js': 'export default 0;' },
    configured(1),
    configured(2),
    't > b',
  );
  expect(notes).toEqual(['bench/c.bench.js is measured, because it uses vitest.config.js.']);
});

test('a function that runs only now and then affects its benchmark, and is named as not run', { timeout: 180_000 }, async () => {
  const library = (version: number) => ({
    'rare.js': `export function compact() { return ${version}; }
      export function flush() { return ${version}; }
      export function unused() { return ${version}; }`,
    'branch.js': `export function pick(isRare) {
      if (isRare) return ${version};
      if (isRare === null) return 0;
      return isRare === false ? ${version} : 0;
    }`,
  });
  const head = "import { append, later, plain } from '../log.js'; import { pick } from '../branch.js';";
  const { files, unreached } = await unaffected(
    {
      'log.js': `import { compact, flush } from './rare.js';
        let rows = 0;
        const shrink = () => compact();
        export function append() { if (++rows === -1) shrink(); }
        export const later = () => [].forEach(flush);
        export const plain = () => rows;`,
      'bench/append.js': suite('operation: append', head),
      'bench/later.js': suite('operation: later', head),
      'bench/pick.js': suite('operation: () => pick(false)', head),
      'bench/plain.js': suite('operation: plain', head),
    },
    library(1),
    library(2),
  );
  expect(files).toEqual(['bench/plain.js']);
  expect(unreached).toEqual(['a branch of pick (branch.js:2)', 'compact (rare.js)', 'flush (rare.js)', 'unused (rare.js)']);
});

test('under vitest, functions and branches are seen through an index file', { timeout: 180_000 }, async () => {
  const library = (version: number) => ({
    'sums.ts': `export const same = (): number => 0;
      export class Sum { add(isRare: boolean): number {
        if (isRare) return ${version};
        return -${version};
      } }
      export default function (): number { return ${version}; }`,
  });
  const bench = (call: string) => `import { test } from 'vitest'; import { same, Sum } from '../index.ts';
    test('t', ({ bench }) => bench('b', () => ${call}).run());`;
  const { files, unreached, ranked } = await unaffected(
    {
      'index.ts': "export * from './sums.ts';",
      'bench/a.bench.ts': bench('new Sum().add(false)'),
      'bench/b.bench.ts': bench('same()'),
    },
    library(1),
    library(2),
    't > b',
  );
  expect([files, ranked]).toEqual([['bench/b.bench.ts'], ['bench/a.bench.ts', 'bench/b.bench.ts']]);
  expect(unreached).toEqual(['a branch of Sum.add (sums.ts:3)', 'default (sums.ts)']);
});

test('a benchmark that uses changed data or a changed constant is not ranked', { timeout: 180_000 }, async () => {
  const changing = (size: number) => ({ 'size.txt': `${size}`, 'size.js': `export const SIZE = ${size};` });
  const { files, ranked } = await unaffected(
    {
      'bench/constant.js': suite('operation: () => SIZE', "import { SIZE } from '../size.js';"),
      'bench/data.js': suite("operation: () => fs.readFileSync('size.txt')"),
    },
    changing(1),
    changing(2),
  );
  expect([files, ranked]).toEqual([[], []]);
});

test('a trial run that never ends is stopped, and it and the later ones count as affected', { timeout: 180_000 }, async () => {
  const common = { 'bench/a.js': suite('operation() { for (;;); }'), 'bench/b.js': suite('operation() {}') };
  const { files, notes, ranked } = await unaffected(common, { 'a.md': '1' }, { 'a.md': '2' }, 'a', 1_000);
  expect([files, ranked]).toEqual([[], []]);
  expect(notes).toEqual([expect.stringContaining('used up their part of the budget in bench/a.js')]);
});

test("the sized benchmarks' share of a trial run is not charged to the budget", { timeout: 180_000 }, async () => {
  const common = { 'bench/a.js': suite("operation() {}, setUp: () => fs.readFileSync('data')") };
  using base = new Project({ ...common, data: '1' });
  using head = new Project({ ...common, data: '2' });
  const timed = { id: 'a', files: { base: 'bench/a.js', head: 'bench/a.js' }, names: { base: 'a', head: 'a' } };
  // The clock stands still until the note at the end of the trial run.
  let nowMs = 0;
  const { spentMs } = await findEffects([timed, { ...timed, id: 'sized', isSized: true }], {
    trees: { base: { folder: base.folder, project: base.folder }, head: { folder: head.folder, project: head.folder } },
    clock: { ...systemClock, now: () => nowMs },
    signal: new AbortController().signal,
    onStep() {},
    onNote: () => void (nowMs = 1_000),
  });
  expect(spentMs).toBe(500);
});

test("vitest may load files natively, and the thread of a loader is no benchmark's helper", { timeout: 180_000 }, async () => {
  const library = (version: number) => ({ 'lib.js': `export const same = () => 0; export const changed = () => ${version};` });
  const bench = (name: string) => `import { test } from 'vitest'; import { ${name} } from '../lib.js';
    test('t', ({ bench }) => bench('b', ${name}).run());`;
  const common = {
    'vitest.config.js': `export default { test: {
      execArgv: ['--import', './loader.js'], experimental: { viteModuleRunner: false, nodeLoader: false } } };`,
    'loader.js': `import { registerHooks } from 'node:module'; import { Worker } from 'node:worker_threads';
      registerHooks({ load: (url, context, next) => (url.endsWith('lib.js') && new Worker('', { eval: true }), next(url, context)) });`,
    'bench/a.bench.js': bench('changed'),
    'bench/b.bench.js': bench('same'),
  };
  const { files, notes } = await unaffected(common, library(1), library(2), 't > b');
  expect([files, notes]).toEqual([['bench/b.bench.js'], ['bench/a.bench.js is measured, because it uses changed (lib.js).']]);
});
