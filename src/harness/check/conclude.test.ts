import { expect, test } from 'vitest';
import { conclude, noEvidence } from './conclude.ts';
import { checkByKey } from './linearizability/by-key.ts';

const gaveUp = { unexamined: 7, reason: 'the search gave up', remedy: 'Wait longer' };

test('a history is valid only without a violation and without a gap', () => {
  expect(conclude(undefined, [false])).toEqual({ verdict: 'valid' });
  expect(conclude(undefined, [false, gaveUp])).toEqual({ verdict: 'unknown', ...gaveUp });
  expect(conclude(undefined, [noEvidence('no read'), gaveUp])).toEqual({ verdict: 'unknown', unexamined: 7, reason: 'no read' });
  expect(conclude({ reason: 'a stale read' }, [gaveUp])).toEqual({ verdict: 'violated', reason: 'a stale read' });
});

test.each([
  ['a search that gave up', gaveUp, 'unknown'],
  ['nothing to examine', noEvidence('no read'), 'valid'],
])('beside a valid key, a key with %s', async (_, gap, verdict) => {
  const check = ([{ key }]) => ({ checker: 'test', counts: {}, ...conclude(undefined, [key === 'b' && gap]) });
  expect(await checkByKey([{ key: 'a' }, { key: 'b' }], check)).toMatchObject({ verdict });
});
