import { expect, test } from 'vitest';
import { type GatedIds, withListedIds } from './listed-ids.ts';
import { leastChangeFor } from './thresholds.ts';

const BENCHMARKS: readonly GatedIds[] = [
  { id: 'cart/total' },
  { id: 'cart/größe', formerId: 'cart/gr-e' },
  { id: 'cart/sort-快', formerId: 'cart/sort', isAmbiguous: true },
  { id: 'cart/sort', formerId: 'cart/sort-no-2' },
];

test.each([
  ['cart/größe', 'cart/größe', []],
  ['cart/gr-e', 'cart/größe', [expect.stringMatching(/cart\/gr-e is applied .* Write cart\/größe instead/)]],
  ['cart/gr-e allocated', 'cart/größe allocated', [expect.stringContaining('Write cart/größe allocated instead')]],
  ['cart/sort-no-2', 'cart/sort', [expect.stringContaining('Write cart/sort instead')]],
  ['cart/sort', 'cart/sort', [expect.stringMatching(/cart\/sort is not applied to cart\/sort-快, .* ambiguous/)]],
])('an acceptance of %s is one of %s', (benchmark, current, expectedNotes) => {
  const entry = { benchmark, ratio: 2, reason: 'checks more', commit: '0123456' };
  const notes: string[] = [];
  const { acceptances } = withListedIds({ acceptances: [entry], thresholds: [] }, BENCHMARKS, (note) => notes.push(note));
  expect(acceptances).toEqual([{ ...entry, benchmark: current }]);
  expect(notes).toEqual(expectedNotes);
});

test.each([
  [['cart/gr-e', 'cart/*'], [20, 10, 20, 20], 1],
  [['cart/*', 'cart/gr-e'], [10, 10, 10, 10], 0],
  [['cart/größe', 'cart/gr-e'], [0, 10, 0, 0], 0],
  [['*/gr-*'], [0, 10, 0, 0], 1],
  [['cart/sort'], [0, 0, 0, 10], 1],
])('of the thresholds %j, the first that matches either id counts', (listed, percentages, noteCount) => {
  const entries = listed.map((benchmark, at) => ({ benchmark, change: `${10 * (at + 1)}%` }));
  const notes: string[] = [];
  const { thresholds } = withListedIds({ acceptances: [], thresholds: entries }, BENCHMARKS, (note) => notes.push(note));
  expect(BENCHMARKS.map(({ id }) => Math.round(100 * Math.expm1(leastChangeFor(id, thresholds) ?? 0)))).toEqual(percentages);
  expect(notes).toHaveLength(noteCount);
});
