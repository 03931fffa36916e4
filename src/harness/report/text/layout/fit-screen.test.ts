import { expect, test } from 'vitest';
import { fitScreen, fixedLines, RANK } from './fit-screen.ts';

test('a legend is dropped with the last row that needs it', () => {
  const parts = [
    fixedLines(['≤ of another table']),
    { rank: RANK.fixed, head: ['p99'], items: [['all 3ms']] },
    { rank: RANK.aside, items: [['reads 2ms'], ['writes ≤9ms']] },
    { rank: RANK.figure, items: [['≤ the slowest']], explains: '≤' },
  ];
  expect(fitScreen(parts, 6).slice(3)).toEqual(['reads 2ms', 'writes ≤9ms', '≤ the slowest']);
  expect(fitScreen(parts, 5).slice(3)).toEqual(['reads 2ms']);
});
