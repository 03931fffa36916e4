import { expect, test } from 'vitest';
import { nameBenchmarks } from '../../../benchmarks/micro/names.ts';
import { type FoundBenchmark, pairBenchmarks, type Renaming } from './pairing.ts';

const found = (suite: string, ...names: string[]) =>
  nameBenchmarks(names.map((name) => ({ path: [name] }))).map((each) => ({
    ...each,
    suite,
    file: '',
    id: `${suite}/${each.name}`,
  }));

const pairs = (base: FoundBenchmark[], head: FoundBenchmark[], renamings: Renaming[] = []) =>
  [...pairBenchmarks(base, head, renamings)].map(([after, before]) => `${before.key} = ${after.key}`).sort();

test('ids keep the letters of any script, and do not depend on the order', () => {
  const names = ['Array.sort (50)', 'Größe', '排序', 'a + b', 'a - b', '🐢', '🐇'];
  const ids = found('s', ...names).map(({ id }) => id);
  expect(ids.slice(0, 3)).toEqual(['s/array-sort-50', 's/größe', 's/排序']);
  expect(new Set(ids).size).toBe(names.length);
  expect(found('s', ...names.toReversed()).map(({ id }) => id)).toEqual(ids.toReversed());
});

test("tinybench's name of a bench tells apart tasks of one name", () => {
  const named = nameBenchmarks([
    { path: ['sort'], group: 'small' },
    { path: ['sort'], group: 'large' },
    { path: ['find'], group: 'large' },
  ]);
  expect(named.map(({ name }) => name)).toEqual(['small-sort', 'large-sort', 'find']);
});

test('benchmarks pair by their real names, whatever is added before them', () => {
  expect(pairs(found('s', 'a + b', '🐢'), found('s', 'a - b', '🐇', 'a + b', '🐢'))).toEqual(['a + b = a + b', '🐢 = 🐢']);
  expect(pairs(found('s', 'a + b', '🐢'), found('s', 'a - b', '🐇'))).toEqual([]);
  expect(pairs(found('s', 'parse-json'), found('s', 'Parse (JSON)'))).toEqual(['parse-json = Parse (JSON)']);
});

test('a renaming pairs a benchmark or a suite, until BASE has the new name too', () => {
  const renamings = [
    { from: 's/old', to: 's/new' },
    { from: 's', to: 't' },
  ];
  expect(pairs(found('s', 'old'), found('s', 'new'))).toEqual([]);
  expect(pairs(found('s', 'old'), found('s', 'new'), renamings)).toEqual(['old = new']);
  expect(pairs(found('s', 'old', 'new'), found('s', 'new'), renamings)).toEqual(['new = new']);
  expect(pairs(found('s', 'one', 'two'), found('t', 'two'), renamings)).toEqual(['two = two']);
});
