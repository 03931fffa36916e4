import { expect, test } from 'vitest';
import { measureCatchUp } from './catch-up.ts';

const REPLICAS = ['a', 'b', 'c'];
const OUTAGE = { targets: ['c'], startMs: 1_000, endMs: 3_000, windowEndMs: 6_000 };

/** The leader `a` sends 1,000 bytes to `b` in each 100 ms. `toTarget` gives the bytes that `c` gets in the 100 ms before an instant. */
function record(toTarget) {
  const totals = (receivedBytes, sentBytes) => ({ receivedBytes, sentBytes, sentMessages: 0, connections: 0, requestBytes: 0 });
  let ofTarget = 0;
  return Array.from({ length: 61 }, (_, step) => {
    ofTarget += step === 0 ? 0 : toTarget(100 * step);
    const traffic = { a: totals(10 * step, 2_000 * step), b: totals(1_000 * step, 5 * step), c: totals(ofTarget, 5 * step) };
    return { atMs: 100 * step, traffic: new Map(Object.entries(traffic)) };
  });
}
const away = (untilMs, after) => (ms) => (ms <= 1_000 ? 1_000 : ms <= untilMs ? 0 : after(ms));

test('a catch-up is what the member gets beyond the traffic of the running load', () => {
  const readings = record(away(3_000, (ms) => (ms === 3_100 ? 21_000 : 1_000)));
  expect(measureCatchUp(readings, OUTAGE, REPLICAS)).toEqual({ catchUpBytes: 20_000, catchUpMs: expect.toBeOneOf([50, 100]) });
});

test('a snapshot that comes late, and takes a second, counts whole', () => {
  const readings = record(away(3_000, (ms) => (ms > 4_000 && ms <= 5_000 ? 201_000 : 1_000)));
  expect(measureCatchUp(readings, OUTAGE, REPLICAS)).toEqual({ catchUpBytes: 2_000_000, catchUpMs: 2_000 });
});

test('the wait for a leader that reconnects late is part of the time', () => {
  const readings = record(away(5_000, (ms) => (ms === 5_100 ? 41_000 : 1_000)));
  expect(measureCatchUp(readings, OUTAGE, REPLICAS)?.catchUpMs).toBe(2_100);
});

test('a member that never gets anything has not caught up by the end of the recovery', () => {
  expect(measureCatchUp(record(away(Infinity, () => 0)), OUTAGE, REPLICAS)).toMatchObject({ catchUpMs: 3_000, isCutOff: true });
});

test('a restarted member may catch up before it is ready', () => {
  const readings = record(away(2_000, (ms) => (ms === 2_100 ? 51_000 : 1_000)));
  expect(measureCatchUp(readings, OUTAGE, REPLICAS)?.catchUpBytes).toBe(50_000);
});

test('there is no figure for a member that missed nothing, or without an undisturbed follower', () => {
  const steady = record(() => 1_000);
  expect(measureCatchUp(steady, OUTAGE, REPLICAS)).toBeUndefined();
  expect(measureCatchUp(record(away(3_000, () => 1_000)), { ...OUTAGE, targets: ['b', 'c'] }, REPLICAS)).toBeUndefined();
});

test.for([
  [100_000, 5_000, 2_000],
  [100_000, Infinity, 3_000],
  [4_096, Infinity, 0],
])(
  'a member gets heartbeats at once, while a follower writes %i bytes and it writes from %d ms on',
  ([bytes, writesFromMs, catchUpMs]) => {
    const countWritten = (member, { fromMs }) => (member === 'b' || fromMs >= writesFromMs ? bytes : 0);
    expect(measureCatchUp(record(away(3_000, () => 1_000)), { ...OUTAGE, countWritten }, REPLICAS)?.catchUpMs).toBe(catchUpMs);
  },
);
