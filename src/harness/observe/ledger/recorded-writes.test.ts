import { expect, test } from 'vitest';
import { indexRecordedWrites } from './recorded-writes.ts';
import { INSERT } from './testing/jobs.ts';
import { makeLedger } from './testing/timed-ledger.ts';

// The ledger begins at 100 on the clock of the links.
const find = (recorded, call) => indexRecordedWrites({ calls: [], nowMs: 600, ...recorded }, makeLedger({}), 500)({ call });
const write = { ...INSERT, startMs: 100, digest: 'a', isCumulative: true };

test('the committed statements since the ledger began are counted by their values', () => {
  const statements = [{}, {}, { digest: 'b', isCumulative: false }, { isCumulative: undefined }, { startMs: 99 }].map((more) => ({
    ...write,
    ...more,
  }));
  expect([find({ statements }, INSERT), find({ statements }, { ...INSERT, from: 'api' })]).toEqual([
    { committed: 3, distinct: 2, added: 2, repeats: 1 },
    undefined,
  ]);
});

const second = { digest: 'b', responseDigest: 'second' };
test.for([
  [[{}], 2, 2],
  [[{ status: 400 }, { status: undefined }, { fault: 'answered' }], 1, 1],
  [[{ isWrite: false }], 2, 1],
  [[{ status: 200 }], 2, 1],
  [[{ responseDigest: 'known' }], 2, 1],
  [[second, {}], 3, 2],
  [[second, { responseDigest: 'third' }], 3, 3],
  [[{ keyDigest: 'k' }, { keyDigest: 'k', digest: 'b' }], 3, 2],
])('a POST and then %j are %i writes, of which %i add something', ([later, committed, added]) => {
  const calls = [{}, ...later].map((more) => ({
    ...write,
    route: 'POST /mails',
    status: 201,
    isWrite: true,
    responseDigest: 'first',
    ...more,
  }));
  expect(find({ calls }, { ...INSERT, kind: 'call', name: 'POST /mails' })).toMatchObject({ committed, added });
});
