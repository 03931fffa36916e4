import { expect, test } from 'vitest';
import { chooseTimed } from './timed-selection.ts';

const RATES = {
  'a/rare': { parse: 1 },
  'a/hot': { parse: 900 },
  'a/warm': { parse: 800 },
  'a/loads-the-file': { 'limits.ts': 0 },
  'b/only-caller': { flush: 0.1 },
  'c/loads-the-file': { 'limits.ts': 0 },
};

function choose(timed: string[], cpuBudgetMs: number): string[] {
  const reached = new Map(Object.entries(RATES).map(([id, rates]) => [id, new Map(Object.entries(rates))]));
  const affected = Object.keys(RATES).map((id) => ({ id }));
  return chooseTimed(affected, reached, timed, cpuBudgetMs).map(({ id }) => id);
}

test('every changed function gets its most intense caller before one gets two', () => {
  expect(choose(['auto'], 40_000)).toEqual(['a/hot', 'b/only-caller']);
  expect(choose(['auto'], 60_000)).toEqual(['a/hot', 'a/warm', 'b/only-caller']);
});

test('among benchmarks that call no changed function, a suite without a chosen one comes first', () => {
  expect(choose(['auto'], 100_000)).toEqual(['a/rare', 'a/hot', 'a/warm', 'b/only-caller', 'c/loads-the-file']);
});

test('a benchmark that is named beside auto is always timed', () => {
  expect(choose(['auto', 'a/rare'], 20_000)).toEqual(['a/rare']);
});

test('a large budget times all, and the smallest one still times the best benchmark', () => {
  expect(choose(['auto'], 600_000)).toEqual(Object.keys(RATES));
  expect(choose(['auto'], 1)).toEqual(['a/hot']);
});
