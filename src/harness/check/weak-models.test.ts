// Anomalies that weaker consistency models forbid too, and the time limit of the search for cycles.

import { expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import { CONSISTENCY_MODELS } from '../history/promises.ts';
import { pairOperations } from './operation.ts';
import { judgeWithin } from './testing/budgets.ts';
import { simulateTransactions } from './testing/simulated-transactions.ts';
import { checkTransactions } from './transactions/check-transactions.ts';
import { ListTransactions } from './transactions/lists.ts';

/** Checks operations that overlap no other. Each is [process, f, value, further fields]. */
function judge(model, consistency, operations) {
  const events = operations.flatMap(([process, f, value, { type = 'ok', ...more } = {}]) => [
    { process, f, type: 'invoke', value: f.startsWith('read') ? null : value, ...more },
    { process, f, type, value, ...more },
  ]);
  return judgeWithin(
    events.map((event, index) => ({ ...event, index, timeNs: index })),
    { model, consistency },
    {},
  );
}

const FINAL = { final: true };
const WEAKER = CONSISTENCY_MODELS.slice(1);

test.each(WEAKER)('under %s, the final read of a register must show its last write', async (consistency) => {
  const after = (value, second = {}) =>
    judge('register', consistency, [
      [0, 'write', 1],
      [1, 'write', 2, second],
      [2, 'read', value, FINAL],
    ]);
  expect(await after(null)).toBe('violated');
  expect(await after(1)).toBe('violated');
  expect(await after(2)).toBe('valid');
  expect(await after(1, { type: 'info' })).toBe('valid');
});

test('a register that was written and has no final read is undecided', async () => {
  const operations = [
    [0, 'write', 1, { key: 'a' }],
    [0, 'write', 2, { key: 'b' }],
    [1, 'read', 1, { key: 'a', ...FINAL }],
  ];
  expect(await judge('register-map', 'read-committed', operations)).toBe('unknown');
});

test.each([
  ['monotonic-reads', 'violated'],
  ['causal', 'violated'],
  ['strong-session-serializable', 'violated'],
  ['read-your-writes', 'valid'],
  ['serializable', 'valid'],
])('under %s, a client that reads 1, 2, 1 of two other clients is %s', async (consistency, verdict) => {
  const operations = [
    [0, 'write', 1],
    [1, 'write', 2],
    [2, 'read', 1],
    [2, 'read', 2],
    [2, 'read', 1],
  ];
  expect(await judge('register', consistency, operations)).toBe(verdict);
});

test('the second read of a transaction must not see a failed write either', async () => {
  const operations = [
    [0, 'txn', [['w', 'x', 1]], { type: 'fail' }],
    [
      1,
      'txn',
      [
        ['r', 'x', null],
        ['r', 'x', 1],
      ],
    ],
  ];
  expect(await judge('rw-register', 'read-committed', operations)).toBe('violated');
  expect(await judge('rw-register', 'read-uncommitted', operations)).toBe('valid');
});

test('a set whose element was added twice is not valid if a client saw it before both of its own adds', async () => {
  const early = [
    [0, 'read-all', [1]],
    [0, 'add', 1],
    [0, 'add', 1],
  ];
  expect(await judge('set', 'causal', early)).toBe('unknown');
  expect(await judge('set', 'causal', [...early.slice(1), [1, 'read-all', []], early[0]])).toBe('valid');
});

test('the search for cycles ends when the time is over', async () => {
  const events = simulateTransactions({ random: new Random(1), isolation: 'snapshot', transactions: 300, clients: 10, keys: 4 });
  const operations = await pairOperations(events);
  const check = async (timeLimitMs) => {
    // A millisecond passes whenever this clock is read. The checker reads it three times before it searches.
    let readings = 0;
    const clock = Object.assign(new VirtualClock(), { now: () => readings++ });
    const { verdict } = await checkTransactions(operations, new ListTransactions(), {
      consistency: 'snapshot-isolation',
      clock,
      timeLimitMs,
    });
    return verdict;
  };
  expect(await check(1_000_000)).toBe('valid');
  expect(await check(3)).toBe('unknown');
});
