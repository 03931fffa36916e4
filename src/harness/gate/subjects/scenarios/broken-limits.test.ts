import { expect, test } from 'vitest';
import { BrokenLimits } from './broken-limits.ts';

const gap = (observed, more) => ({
  thresholds: [{ metric: 'write_gap', threshold: 'max<1000', observed, passed: observed < 1_000, aborted: false, ...more }],
});

function judge(rounds, more) {
  const limits = new BrokenLimits('store');
  for (const [base, head] of rounds) limits.add(gap(base, more), gap(head, more));
  return limits.subjects;
}

const BROKEN = [
  [50, 1_200],
  [60, 1_210],
  [40, 1_190],
  [50, 1_200],
];

test('a threshold that BASE keeps and HEAD breaks in every round is a regression', () => {
  expect(judge(BROKEN)).toMatchObject([{ id: 'store write_gap max<1000', verdict: 'slower', base: 50, head: 1_200, ratio: 24 }]);
});

test.each([
  ['three rounds', BROKEN.slice(1), {}],
  ['a round in which HEAD keeps it', [...BROKEN, [50, 900]], {}],
  ['a round in which BASE breaks it', [...BROKEN, [1_100, 1_200]], {}],
  ['rounds that cannot tell', BROKEN, { undecided: true }],
])('it is none with %s', (_, rounds, more) => {
  expect(judge(rounds, more)).toEqual([]);
});
