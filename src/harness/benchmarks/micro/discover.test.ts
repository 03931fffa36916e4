import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { discoverSuites, suiteFiles, whereBenchmarksAre } from './discover.ts';
import { SuiteError } from './suite-file.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'windtunnel-discover-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const suite = (name: string) => `export default { name: '${name}', prepare: () => ({ benchmarks: [] }) };`;
const put = async (path: string, text: string) => {
  await mkdir(dirname(join(folder, path)), { recursive: true });
  await writeFile(join(folder, path), text);
};
const names = async (...patterns: string[]) =>
  (await discoverSuites(folder, patterns.length === 0 ? undefined : patterns)).suites.map(({ name }) => name);

test('finds the modules of bench and what vitest takes for benchmarks, sorted by the name of their suite', async () => {
  await put('bench/b.ts', suite('alpha'));
  await put('bench/a.mjs', suite('omega'));
  await put('bench/c.js', suite('kappa'));
  await put('bench/d.cjs', "module.exports = { name: 'old', prepare: () => ({ benchmarks: [] }) };");
  await put('bench/helper.js', 'export const sizes = [1, 2];');
  await put('bench/table.js', 'export default [1, 2];');
  await put('bench/bench.test.ts', 'throw new Error("a test is no suite");');
  await put('bench/a.d.ts', 'throw new Error("a declaration is no suite");');
  await put('bench/notes.md', 'no module');
  await put('bench/peers/x.ts', suite('peer'));
  await put('src/parse.bench.js', suite('parse'));
  await put('node_modules/other/x.bench.js', 'throw new Error("a dependency");');
  await put('dist/x.bench.js', 'throw new Error("built");');
  expect(await names()).toEqual(['alpha', 'kappa', 'old', 'omega', 'parse']);
});

test('a glob names files or folders, and packages may have suites of one name', async () => {
  await put('packages/core/bench/sort.js', suite('sort'));
  await put('packages/core/bench/core.js', suite('core'));
  await put('packages/web/bench/sort.js', 'export default { prepare: () => ({ benchmarks: [] }) };');
  await put('bench/other.js', suite('other'));
  expect(await names('packages/*/bench')).toEqual(['core', 'core-sort', 'web-sort']);
  expect(await names('packages/web/**/*.js', 'bench')).toEqual(['other', 'web-sort']);
  expect(await suiteFiles(folder, [])).toEqual([]);
});

test.each([
  ['a name that is none', "export default { name: 'My Suite', prepare() {} };", 'calls its suite "My Suite"'],
  [
    'no prepare',
    "export default { name: 'x', benchmarks: [] };",
    'has a suite without prepare(): add that function, and let it return { benchmarks: [...] }',
  ],
  ['code that throws', "throw new Error('at the door'); export default {};", 'cannot be loaded: at the door'],
])('%s costs only its file, which is named', async (_, text, message) => {
  await put('bench/bad.js', text);
  await put('bench/good.js', suite('good'));
  const { suites, errors } = await discoverSuites(folder);
  expect(suites.map(({ name }) => name)).toEqual(['good']);
  expect(errors).toEqual([expect.any(SuiteError)]);
  expect(errors[0]?.message).toBe(
    `bench/bad.js ${message}${message.endsWith('Suite"') ? ": a name must consist of lower case letters, digits and '-'" : ''}`,
  );
});

test('of two suites of one name the second is refused', async () => {
  await put('bench/one.js', suite('same'));
  await put('bench/two.js', suite('same'));
  const { suites, errors } = await discoverSuites(folder);
  expect([suites.length, errors.map(({ message }) => message)]).toEqual([
    1,
    ["bench/two.js calls its suite 'same', as bench/one.js does: rename one of the two suites"],
  ]);
});

test.each([['"type": "module"'], ['"private": true']])('TypeScript that must be compiled is, with %s', async (field) => {
  await put('package.json', `{ ${field} }`);
  await put(
    'src/orders.ts',
    'export enum Kind { Small }\nexport interface Order { kind: Kind }\nexport class Shop { constructor(readonly name: string) {} }',
  );
  await put(
    'bench/orders.ts',
    `import { Kind, Order, Shop } from '../src/orders.js';
const order: Order = { kind: Kind.Small };
export default { name: new Shop('shop').name + order.kind, prepare: () => ({ benchmarks: [] }) };`,
  );
  await put('bench/plain.ts', suite('plain'));
  expect(await names()).toEqual(['plain', 'shop0']);
});

test('who finds no benchmarks hears what was looked for, and how to name another folder', async () => {
  await put('benches/sort.js', suite('sort'));
  const looked = 'no benchmark in bench/* and **/*.{bench,benchmark}.*';
  expect(await whereBenchmarksAre(folder, {})).toBe(`${looked}; for benches/sort.js, add --benchmarks '**/benches'`);
  expect(await names('**/benches')).toEqual(['sort']);
  expect(await whereBenchmarksAre(folder, { patterns: ['perf'], filter: 'x/' })).toBe(
    "no benchmark whose name contains 'x/' in perf",
  );
  await rm(join(folder, 'benches'), { recursive: true });
  expect(await whereBenchmarksAre(folder, {})).toBe(looked);
});

test('finds the file that runs the suites which others export, and no file of a worker thread', async () => {
  const runner = "const Benchmark = require('benchmark');";
  await put('benchmarks/dates.js', `${runner} module.exports = () => new Benchmark.Suite().run();`);
  await put('benchmarks/index.js', "require('./dates.js')();");
  await put('benchmarks/alone.js', `${runner} new Benchmark.Suite().run();`);
  await put('benchmarks/all.js', "require('./alone.js');");
  await put('benchmarks/thread.js', `${runner} const { workerData } = require('node:worker_threads');`);
  expect(await suiteFiles(folder, undefined)).toEqual(['benchmarks/alone.js', 'benchmarks/dates.js', 'benchmarks/index.js']);
});
