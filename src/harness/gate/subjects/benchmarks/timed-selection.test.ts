import { expect, test } from 'vitest';
import type { ChangeEffects } from '../../trees/affected.ts';
import { chooseTimed } from './timed-selection.ts';

const RATES = {
  'a/rare': { parse: 1 },
  'a/hot': { parse: 900 },
  'a/warm': { parse: 800 },
  'a/loads-the-file': { 'limits.ts': 0 },
  'b/only-caller': { flush: 0.1 },
  'c/loads-the-file': { 'limits.ts': 0 },
};

function choose(timed: string[], cpuBudgetMs: number, more: Partial<ChangeEffects> = {}): string[] {
  const reached = new Map(Object.entries(RATES).map(([id, rates]) => [id, new Map(Object.entries(rates))]));
  const affected = Object.keys(RATES).map((id) => ({ id }));
  return chooseTimed(affected, { reached, ranked: new Set(reached.keys()), ratios: new Map(), ...more }, timed, cpuBudgetMs).map(
    ({ id }) => id,
  );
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

test('a benchmark about which the trial runs tell nothing is timed, whatever the budget', () => {
  expect(choose(['auto'], 1, { ranked: new Set() })).toEqual(Object.keys(RATES));
});

test('a benchmark whose trial run was much slower comes before the most intense caller', () => {
  expect(choose(['auto'], 1, { ratios: new Map([['a/rare', 30]]) })).toEqual(['a/rare']);
  expect(choose(['auto'], 1, { ratios: new Map([['a/rare', 1.8]]) })).toEqual(['a/hot']);
});
