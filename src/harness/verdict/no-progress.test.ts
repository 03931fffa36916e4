import { expect, test } from 'vitest';
import { verdictsOf } from '../report/text/verdict/verdict-lines.ts';
import { AFTER, countedScenario, CRASH, type Story, type Tries, WARMUP } from './testing/counted-scenario.ts';
import { decideInWords } from './testing/sentences.ts';

const HELD = { name: 'acquire', code: 'lock-held' };
const ABORTED = { name: 'transaction', code: 'transaction-aborted' };
const judge = (tries: Tries[], more: Partial<Story> = {}) =>
  decideInWords(countedScenario({ ...more, tries: [{ name: 'other', ok: 50 }, { name: 'other', in: AFTER, ok: 50 }, ...tries] }));

test('a database that aborts every write fails, and the aborts are not called successes', () => {
  expect(judge([{ ...ABORTED, refused: 40 }])).toEqual([
    expect.stringMatching(/^99 `transaction` made no progress: the last 40 operations were all aborted, for 3.8s. To allow that/),
  ]);
  const [fast] = verdictsOf(
    countedScenario({
      tries: [
        { ...ABORTED, ok: 7, refused: 3 },
        { ...HELD, refused: 2 },
      ],
    }),
  );
  expect(fast?.words).toContain('7 of 12 operations succeeded, 3 aborted, 2 refused');
});

test('a lock must be granted again after a fault, unless a threshold allows otherwise', () => {
  const tries = [
    { ...HELD, ok: 50 },
    { ...HELD, in: CRASH, refused: 50 },
  ];
  const stuck = [...tries, { ...HELD, in: AFTER, refused: 100 }];
  expect(judge([...tries, { ...HELD, in: AFTER, ok: 50 }], { faults: [CRASH] })).toEqual([]);
  expect(judge(stuck, { faults: [CRASH], thresholds: { operations_failed: 'rate<1' } })).toEqual([
    expect.stringMatching(/^99 `acquire` did not recover after the crash of db at 5.0s: the last 100 .* refused \(lock-held\)/),
  ]);
  for (const metric of ['operations_failed{phase:after}', 'operations_failed{operation:acquire}'])
    expect(judge(stuck, { faults: [CRASH], thresholds: { [metric]: 'rate<1' } })).toEqual([]);
});

test('a lock that is granted once in the warm-up and never again is stuck', () => {
  const tries = [
    { ...HELD, in: WARMUP, ok: 1, refused: 58 },
    { ...HELD, refused: 235 },
  ];
  expect(judge(tries)).toEqual([expect.stringMatching(/^99 `acquire` made no progress/)]);
});

test('refusals within a lease give only a warning', () => {
  expect(judge([{ ...HELD, ok: 50, refused: 100 }], { refusesForMs: 60_000 })).toEqual([
    expect.stringMatching(/^0 the load ended too soon to tell whether `acquire` is stuck/),
  ]);
});

test('refusals that contention or the workload explains are no finding', () => {
  const contended = [
    { ...ABORTED, in: [1, 2], refused: 500 },
    { ...ABORTED, in: [2, 3], ok: 10 },
  ] as const;
  expect(judge([...contended, { ...ABORTED, in: [3, 20], refused: 100 }])).toEqual([]);
  expect(judge([{ name: 'buy', code: 'condition-not-met', ok: 50, refused: 500 }])).toEqual([]);
});
