import { expect, test } from 'vitest';
import { callAt, repeat, requestAt, ticks } from '../../calls/testing/builders.ts';
import { makeLinkEvidence, NOISY, useMachine } from '../testing/evidence.ts';
import { idleTransaction } from './idle-transaction.ts';

/** Each request has a transaction that is idle after its statement. With `lateMs`, it is also idle after BEGIN. */
function detect({ idleMs = 30, count = 3, requests = count, requestMs = 100, lateMs, isAwaited = true, ...more }) {
  const calls = ticks(count, 0, 1_000).flatMap((ms) =>
    [...(lateMs ? [[10 - lateMs, 'BEGIN']] : []), [10, 'UPDATE a'], [10 + idleMs, 'COMMIT']].map(([atMs, name]) =>
      callAt(ms + atMs, ms + atMs, { name, transaction: ms }),
    ),
  );
  const sent = [...ticks(requests, 0, 1_000).map((ms) => requestAt(ms, ms + requestMs)), requestAt(900, 901)];
  return idleTransaction.detect(makeLinkEvidence(sent, isAwaited ? calls : [], { background: isAwaited ? [] : calls, ...more }));
}

test('the idle time is the cost', () => {
  expect(detect({})).toEqual([
    {
      service: 'api',
      subject: 'UPDATE a',
      peer: 'db',
      group: 'db',
      sentence: '`api` leaves a transaction idle for 30.0ms after `UPDATE a`',
      steps: [],
      totalMs: 90,
      evidence: [
        'That is the median of 3 transactions in `db`. Each holds its connection and its locks meanwhile.',
        'End the transaction before the slow work, or begin it afterwards.',
      ],
    },
  ]);
});

test.for([
  [{ idleMs: 29 }, 0],
  [{ count: 2 }, 0],
  [{ requests: 7 }, 0],
  [{ isAwaited: false }, 0],
  [{ links: { minMs: 30 } }, 0],
  [{ meanMs: 1_125 }, 1],
  [{ meanMs: 1_126 }, 0],
  [{ requestMs: 25 }, 1],
  [{ requestMs: 24 }, 0],
  [{ result: NOISY }, 0],
  [{ result: NOISY, lateMs: 5, idleMs: 35 }, 1],
  [{ lateMs: 6, idleMs: 35 }, 0],
  [{ result: useMachine(0.8), idleMs: 50 }, 1],
  [{ result: useMachine(0.8), idleMs: 49 }, 0],
])('%j gives %i findings', ([options, count]) => expect(detect(options)).toHaveLength(count));

test.for([
  [3, '3 other statements:'],
  [4, '4 other statements, such as'],
])('a group of %i further statements', ([count, text]) => {
  expect(idleTransaction.describeGroup(repeat(count, (at) => ({ subject: `q${at}` })))).toBe(
    `Its transactions are also idle after ${text} \`q0\`, \`q1\`, \`q2\`.`,
  );
});
