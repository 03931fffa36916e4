import { expect, test } from 'vitest';
import { requestAt, ticks } from '../calls/testing/builders.ts';
import { learnFromTotals } from './learn-effects.ts';
import { learnFromSingles } from './learn-from-singles.ts';
import { INSERT } from './testing/jobs.ts';
import { causeOf, makeLedger, writesAt } from './testing/timed-ledger.ts';

const writes = (count, more) => writesAt(ticks(count, 50, 100), more);
const ledgerOf = (counts, calls) =>
  makeLedger(Object.fromEntries(Object.entries(counts).map(([name, count]) => [name, ticks(count, 0, 100)])), calls);
const say = (effects) =>
  effects
    .map(
      ({ causes, unit, isShared }) =>
        `${causes.map(({ name, times }) => `${times} ${unit} for ${name}`).join(', ')}${isShared ? ' (shared)' : ''}`,
    )
    .join();
const API = { from: 'api' };

test.for([
  [INSERT.name, true],
  ['UPDATE a SET b = ?', false],
])('the effect of %s', ([name, isCumulative]) => {
  expect(learnFromTotals(ledgerOf({ 'POST /a': 8 }, writes(8, { name })), Infinity)).toStrictEqual([
    {
      id: expect.stringMatching(/^\w{12}$/),
      from: 'worker',
      to: 'db',
      name,
      unit: 'rows',
      delayMs: 50,
      maxBytes: 100,
      isCumulative,
      causes: [causeOf('POST /a')],
    },
  ]);
});

test.for([
  [{ POST: 7 }, writes(7), ''],
  [{ GET: 8 }, writes(16), '2 rows for GET'],
  [{ GET: 8 }, writes(8, API), ''],
  [{ GET: 8, POST: 8 }, writes(8), '1 rows for POST (shared)'],
  [{ POST: 4, PUT: 5, GET: 2 }, writes(9), '1 rows for POST, 1 rows for PUT (shared)'],
  [{ GET: 4, HEAD: 5 }, writes(9), '1 rows for GET, 1 rows for HEAD (shared)'],
  [{ POST: 8 }, [...writes(7), ...writes(1, { affectedRows: 2 })], '1 calls for POST'],
  [{ POST: 3, GET: 5 }, writes(3), '1 calls for POST'],
  [{ POST: 3, GET: 5 }, writes(3, API), ''],
  [{ POST: 3, GET: 5 }, writes(6), ''],
])('the ratio for the requests %j (%#)', ([counts, calls, expected]) =>
  expect(say(learnFromTotals(ledgerOf(counts, calls), Infinity))).toBe(expected),
);

test.for([
  [{}, {}, '1 calls for POST', true],
  [{ name: 'UPDATE post SET n = n + ?' }, {}, '2 rows for POST', false],
  [{}, { repeats: 0 }, '2 rows for POST', false],
  [{}, { committed: 8 }, '2 rows for POST', true],
])('16 writes of eight values, with %j and %j', ([call, more, text, isDistinct]) => {
  const effects = learnFromTotals(ledgerOf({ POST: 8 }, writes(16, call)), Infinity, () => ({
    committed: 16,
    distinct: 8,
    repeats: 8,
    ...more,
  }));
  expect([say(effects), effects[0].isDistinct]).toEqual([text, isDistinct]);
});

test.for([
  [{ POST: 4, GET: 4 }, 3_350, '1 rows for POST'],
  [{ POST: 4 }, 3_349, ''],
  [{ POST: 3 }, 3_350, ''],
  [{ POST: 4, PUT: 4 }, 3_350, '0.5 rows for POST, 0.5 rows for PUT (shared)'],
])('the assumed backlog of %j, if the third write is at %i ms', ([counts, lastMs, expected]) => {
  const ledger = ledgerOf(counts, writesAt([50, 2_000, lastMs]));
  ledger.roles.connectedMs.set('worker', -9_000);
  ledger.addRequest(requestAt(0, 1, { name: 'DELETE', outcome: 'failed' }), 0, () => 'api');
  expect(say(learnFromTotals(ledger, lastMs))).toBe(expected);
});

test('single requests give the delay of a job, but no effect of a GET in the API', () => {
  const learn = (more) =>
    learnFromSingles(
      [100, 900]
        .map((ms) => makeLedger({ GET: [ms] }, [...writesAt([0, 1], { name: 'SELECT a' }), ...writesAt([ms + 70], more)]))
        .map((ledger) => ({ ledger, route: ledger.routes[0] })),
    );
  expect([learn(), learn(API)]).toMatchObject([[{ delayMs: 70, unit: 'rows', causes: [causeOf('GET')] }], []]);
});
