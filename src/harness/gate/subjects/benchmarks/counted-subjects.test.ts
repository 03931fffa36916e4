import { expect, test } from 'vitest';
import { countSides } from './counted-subjects.ts';

test.each([
  ['the same needs one seed', 1_000, true, 1, 'same'],
  ['unless it was not steady', 1_000, false, 3, 'same'],
  ['a change needs three', 1_010, true, 3, 'more'],
])('%s', async (_, head, isSteady, seeds, verdict) => {
  const counted = await countSides(async (side) => ({ perOperation: side === 'base' ? 1_000 : head, isSteady }), undefined);
  expect([counted.base.length, counted.head.length, counted.judgement.verdict]).toEqual([seeds, seeds, verdict]);
});
