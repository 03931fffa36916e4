import { expect, test } from 'vitest';
import { IdleProfile, indexIdleTimes } from './idle-profile.ts';
import { between, ticks } from './testing/builders.ts';

const profile = (times, idle = [between(0, 1_000)]) =>
  new IdleProfile(
    times.map((fromMs) => ({ fromMs })),
    indexIdleTimes(idle),
  );

test('only events in the idle time are heard', () => {
  expect([[-1, 1_001], [1_000]].map((times) => profile(times).isSilent)).toEqual([true, false]);
});

test('the chance of an event counts a burst once, and one more event than was heard', () => {
  expect([10, 900].map((ms) => profile([5, 7, 500]).chanceWithin(ms))).toEqual([0.032, 1]);
});

test('the largest amount is that of a stretch that is a quarter longer', () => {
  expect([7, 8, 799, 800].map(profile([100, 111, 500]).indexLargest(() => 2))).toEqual([2, 4, 6, 12]);
  expect(profile([], []).indexLargest(() => 1)(10)).toBe(0);
});

test.for([
  ['three periods', [0, 100, 200, 300], 800, 4],
  ['a long silence', [0, 100, 200, 300], 801, 0],
  ['two periods', [0, 100, 200], 300, 0],
  ['one irregular gap', [0, 100, 200, 300, 500], 500, 4],
  ['two irregular gaps', [0, 100, 200, 300, 500, 510], 600, 0],
  ['a call 60 ms after a tick', [0, 100, 200, 300, 360], 300, 3],
  ['one after 61 ms', [0, 100, 200, 300, 361], 300, 5],
  ['one after 166 ms', [0, 100, 200, 300, 466], 300, 5],
  ['one after 167 ms', [0, 100, 200, 300, 467], 300, 4],
  ['a tick in another pause', [-100, 0, 100, 200], 300, 0],
  ['such a tick and a long silence', [-100, 0, 100, 200, 300], 801, 0],
])('the ticks of a timer with %s', ([, times, idleMs, count]) =>
  expect(profile(times, [between(-110, -90), between(0, idleMs)]).findTicks().size).toBe(count),
);

test.for([
  [[1_005, 2_009, 3_005], 9],
  [[1_005, 2_011, 3_005], Infinity],
  [[1_005, 1_009, 3_005], Infinity],
  [[], 0],
])('events at %j are those of a job that ends after %d ms', ([times, endMs]) => {
  expect(
    profile(
      times,
      ticks(3, 1_000, 1_000).map((ms) => between(ms, ms + 100)),
    ).jobEndsAfterMs,
  ).toBe(endMs);
});

test.for([
  ['on the beat', [0, 100, 200, 300, 400], 300, true],
  ['between two beats', [0, 100, 200, 300, 340, 400], 340, false],
  ['with one beat in the idle time', [200, 300, 400, 500], 300, true],
  ['with no beat in the idle time', [300, 400, 500, 600], 300, false],
  ['with only two periods', [100, 200, 300], 300, false],
])('a burst of two calls %s', ([, starts, startMs, expected]) => {
  const events = starts.flatMap((fromMs) => [{ fromMs }, { fromMs: fromMs + 1 }]);
  const burst = events.filter(({ fromMs }) => fromMs === startMs || fromMs === startMs + 1);
  expect(new IdleProfile(events, indexIdleTimes([between(0, 250)])).keepsBeat(burst, 2)).toBe(expected);
});
