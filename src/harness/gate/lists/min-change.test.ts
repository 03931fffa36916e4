import { expect, test } from 'vitest';
import { ignoreSmallChanges } from './min-change.ts';

const BELOW = { verdict: 'same', reason: 'below the --min-change of 100%' };
const wide = { ratio: 1.5, interval: [1, 2], confidence: 0.85 };
const narrow = { ...wide, interval: [1, 1.9] };

test.for([
  [{ first: { ratio: 1.9 } }, BELOW],
  [{ first: { ratio: 2 } }, {}],
  [{ first: {} }, {}],
  [{ first: { ratio: 0.6 }, better: 'higher' }, BELOW],
  [{ first: { ratio: 0.5 }, better: 'higher' }, {}],
  [{ first: narrow, measure: 'failures' }, {}],
  [{ first: narrow, verdict: 'accepted' }, {}],
  [{ verdict: 'undecided', first: narrow }, BELOW],
  [{ verdict: 'undecided', first: wide }, {}],
  [{ verdict: 'undecided', first: { ...narrow, confidence: 0.84 } }, {}],
  [{ verdict: 'undecided', first: { confidence: 1 } }, {}],
  [{ type: 'count', verdict: 'undecided', ratio: 1.9 }, BELOW],
  [{ type: 'cost', verdict: 'undecided', ratio: 1.9 }, {}],
  [{ type: 'cost', ratio: 1.9 }, BELOW],
  [
    { first: wide, rerun: narrow },
    { verdict: 'same', reason: `its rerun shows that it is ${BELOW.reason}` },
  ],
  [
    { first: wide },
    { verdict: 'undecided', reason: `it got worse, but its rounds vary too much to show that this is ${BELOW.reason}` },
  ],
])('only a doubling counts, for %j', ([more, change]) => {
  const subject = { type: 'timed', verdict: 'slower', better: 'lower', ...more };
  expect(ignoreSmallChanges({ subjects: [subject], counts: [] }, 1)).toEqual({
    subjects: [{ ...subject, ...change }],
    counts: [],
    minChange: 1,
  });
});

test.for([
  ['more', 39, BELOW],
  ['more', 40, {}],
  ['fewer', 1, {}],
])('a count of 5 per operation that is %s, with %i in four operations', ([verdict, counted, change]) => {
  const count = { verdict, base: { counted: 10, operations: 2 }, head: { counted, operations: 4 } };
  expect(ignoreSmallChanges({ subjects: [], counts: [count] }, 1).counts).toEqual([{ ...count, ...change }]);
});
