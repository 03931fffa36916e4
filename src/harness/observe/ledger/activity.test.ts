import { expect, test } from 'vitest';
import { ticks } from '../calls/testing/builders.ts';
import { findBacklogProofMs, isActive, mayStillBalance, predictMs } from './activity.ts';
import { makeLedger, seriesOf, writesAt } from './testing/timed-ledger.ts';

test.for([
  [[0], 1_000],
  [[-2_000, 0], 4_000],
  [[-9_000, 0], 6_000],
  [[-9_000, ...ticks(60, -59, 1)], 6_000],
  [[-9_000, ...ticks(61, -60, 1)], 1_000],
])('a call has stopped after twice its longest recent pause (%#)', ([times, silenceMs]) => {
  expect([silenceMs - 1, silenceMs].map((ms) => isActive(seriesOf(times), ms))).toEqual([true, false]);
});

test('a prediction takes the higher of the recent and the mean rate', () => {
  const series = seriesOf([2_000, 8_000, 9_000, 10_000]);
  expect([predictMs(series, 5, 10_000), predictMs(series, 5, 20_000)]).toEqual([5_000, 10_000]);
});

test('a series counts a late addition at its latest time', () => {
  const series = seriesOf([10, 11, 20, 15, 30], 2);
  expect([series.gapsMs, [9, 10, 11, 19, 20, 30].map((ms) => series.totalAt(ms))]).toEqual([
    [1, 9, 0, 10],
    [0, 2, 4, 4, 8, 10],
  ]);
});

// The quick writes need 100 ms each, and 3 s of the wait are left.
const quick = [-300, -100, 0];
const sparse = [-1_800, -900, 0];
const API = { from: 'api' };
test.for([
  [[33, 99], quick, {}, 0, true],
  [[34, 2], quick, {}, 500, false],
  [[3], quick, {}, 9_000, true],
  [[2], quick, {}, 0, false],
  [[3], [-1, 0], {}, 0, false],
  [[3], [-1_002, -1_001, -1_000], {}, 0, false],
  [[23], quick, API, 2_000, true],
  [[24], quick, API, 0, false],
  [[23], quick, API, 2_001, false],
  [[3, 99], sparse, {}, 0, true],
  [[4], sparse, {}, 0, true],
  [[5], sparse, {}, 0, false],
  [[3], [-2_700, ...sparse], {}, 0, false],
  [[9], sparse, { affectedRows: 2 }, 0, true],
])('%j requests and writes at %j with %j may balance after %i ms: %s', ([counts, times, more, waitedMs, expected]) => {
  const ledger = makeLedger(
    Object.fromEntries(counts.map((count) => [`POST /${count}`, ticks(count, -9_000, 1)])),
    writesAt(times, more),
  );
  expect(mayStillBalance(ledger.accounts[0], ledger, { nowMs: 0, waitedMs, limitMs: waitedMs + 3_000 })).toBe(expected);
});

test.for([
  [3, 1_050, 799, {}, 5_050],
  [3, 1_000, 0, {}, 5_000],
  [3, 999, 0, {}],
  [3, 1_050, 800, {}],
  [3, 1_050, undefined, {}],
  [2, 1_050, 0, {}],
  [3, 1_050, 0, API],
])(
  'the proof of a backlog for %i writes from %i ms, connected at %s, with %j',
  ([count, firstMs, connectedMs, more, expected]) => {
    const ledger = makeLedger({ 'POST /a': [1_000], 'POST /b': [2_000] }, writesAt(ticks(count, firstMs, 100), more));
    ledger.roles.connectedMs.set(more.from ?? 'worker', connectedMs);
    expect(findBacklogProofMs(ledger.accounts[0], ledger)).toBe(expected);
  },
);
