import { expect, test } from 'vitest';
import { fisherGreater } from './fisher.ts';

// The first three are the outcomes of Fisher's lady tasting tea.
test.for([
  [0, 4, 4, 4, 1 / 70],
  [1, 4, 3, 4, 17 / 70],
  [4, 4, 0, 4, 1],
  [0, 9, 1, 1, 1 / 10],
])('%d of %d against %d of %d', ([baseHits, baseCount, headHits, headCount, chance]) => {
  expect(fisherGreater({ hits: baseHits, of: baseCount }, { hits: headHits, of: headCount })).toBeCloseTo(chance, 10);
});
