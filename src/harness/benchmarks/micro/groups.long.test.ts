import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { measureProject } from './project.ts';
import { Project } from './testing/project.ts';

const MITATA = `import { bench, group, run, summary } from 'mitata';
  const work = () => JSON.parse("[1]");
  group('sort', () => summary(() => {
    bench('a $n', work).args('n', [1, 2]);
    bench('b $n', work).args('n', [1, 2]);
  }));
  summary(() => void bench('c $way', work).args('way', ['x', 'y']));
  bench('d', work);
  bench('e', work);
  await run();`;

const TINYBENCH = `import { Bench } from 'tinybench';
  for (const [name, tasks] of [[undefined, 'ab'], ['same', 'cd'], ['same', 'ef'], ['alone', 'g']]) {
    const bench = new Bench({ name });
    for (const task of tasks) bench.add(task, () => JSON.parse("[1]"));
    await bench.run();
  }`;

const VITEST = `import { bench, describe, test } from 'vitest';
  const work = () => JSON.parse("[1]");
  describe('outer', () => {
    bench('a', work);
    describe('inner', () => { bench('b', work); bench('c', work); });
    bench('d', work);
  });
  test('new', async ({ bench }) => {
    await bench.compare(bench('e', work), bench('f', work));
    await bench('g', work).run();
  });`;

/** Lists a file in a process of its own, as `micro` does, but measures nothing. */
function listGroups(text: string): Record<string, string | undefined> {
  using project = new Project({ 'bench/a.bench.js': text });
  project.link('mitata');
  const source = `import { listFile } from ${JSON.stringify(new URL('load.ts', import.meta.url).href)};
    const { benchmarks } = await listFile({ project: process.cwd(), file: 'bench/a.bench.js' });
    console.log(JSON.stringify(benchmarks));`;
  project.write({ 'list.js': source });
  const listed = JSON.parse(execFileSync(process.execPath, ['list.js'], { cwd: project.folder, encoding: 'utf8' }));
  return Object.fromEntries(listed.map(({ name, rankedIn }) => [name, rankedIn]));
}

test("mitata's benchmarks are grouped by their group or summary, and by their arguments", () => {
  expect(listGroups(MITATA)).toStrictEqual({
    'sort-a-1': 'sort > n=1',
    'sort-a-2': 'sort > n=2',
    'sort-b-1': 'sort > n=1',
    'sort-b-2': 'sort > n=2',
    'c-x': 'group 3',
    'c-y': 'group 3',
    d: undefined,
    e: undefined,
  });
});

test('each Bench of tinybench is a group, also if two have the same name', () => {
  expect(Object.values(listGroups(TINYBENCH))).toEqual(['group 1', 'group 1', 'same', 'same', 'same (2)', 'same (2)', undefined]);
});

test("vitest's benchmarks are grouped by their innermost describe, or by bench.compare", () => {
  expect(listGroups(VITEST)).toStrictEqual({
    'outer-a': 'outer',
    'outer-inner-b': 'outer > inner',
    'outer-inner-c': 'outer > inner',
    'outer-d': 'outer',
    'new-e': 'new',
    'new-f': 'new',
    'new-g': undefined,
  });
});

test('results have the group of a runner, or the one that a suite declares, with its unit', async () => {
  using project = new Project({
    'bench/own.js': `const operation = () => JSON.parse("[1]");
      export default { name: 'own', prepare: () => ({ benchmarks: [
        { name: 'call', group: 'ways', operation },
        { name: 'start', group: 'ways', kind: 'process', command: ['true'] },
        { name: 'plain', kind: 'process', command: ['true'] },
        { name: 'wrong', group: 7, operation },
      ] }) };`,
    'bench/tiny.js': `import { Bench } from 'tinybench';
      await new Bench({ name: 'pair' }).add('a', () => JSON.parse("[1]")).add('b', () => JSON.parse("[1]")).run();`,
  });
  const { results } = await measureProject(project.folder, {
    timeBudgetMs: 10,
    patterns: undefined,
    signal: new AbortController().signal,
  });
  expect(Object.fromEntries(results.map(({ id, group, error }) => [id, group ?? error]))).toEqual({
    'own/call': { name: 'ways', unit: 'operation' },
    'own/start': { name: 'ways', unit: 'process' },
    'own/wrong': expect.stringContaining('group must be a string'),
    'tiny/a': { name: 'pair', unit: 'operation' },
    'tiny/b': { name: 'pair', unit: 'operation' },
  });
});
