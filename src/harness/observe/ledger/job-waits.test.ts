import { expect, test } from 'vitest';
import { ticks } from '../calls/testing/builders.ts';
import { findGrowingBacklog, growsThroughout, keepsPace, sampleWaitsMs, traceExpected } from './job-waits.ts';
import { causeOf, makeLedger, seriesOf } from './testing/timed-ledger.ts';

test('the expected writes follow the requests of all causes', () => {
  const course = traceExpected(
    [causeOf('POST /a', 2), causeOf('POST /b')],
    makeLedger({ 'POST /a': [10, 30], 'POST /b': [20, 40], 'POST /c': [0] }),
  );
  expect([course.total, course.firstMs, course.lastMs, course.totalAt(20)]).toEqual([6, 10, 40, 3]);
});

test('at most 200 finished jobs are sampled, up to the last', () => {
  const waits = sampleWaitsMs(seriesOf([0], 500), seriesOf(ticks(400, 10, 10)));
  expect(waits.map(Math.floor)).toEqual(ticks(200, 20, 20));
});

test.for([
  [[110, 210, 355], true],
  [[110, 210, 365], false],
  [[110, 195, 310], false],
  [[500, 600, 700], true],
])('writes at %j keep pace with requests at 100, 200 and 300: %s', ([times, expected]) => {
  expect(keepsPace(seriesOf([100, 200, 300]), seriesOf(times))).toBe(expected);
});

test.for([
  [[0, 50, 100, 500], true],
  [[0, 50, 100, 499], false],
  [[0, 49, 100, 500], false],
  [[0, 500, 900], false],
  [[0, 900, 200, 900, 400, 900, 600, 900], true],
])('the waits %j grow throughout: %s', ([waits, expected]) => expect(growsThroughout(waits)).toBe(expected));

test.for([
  [4, 2_000, { acceptedRate: 1, doneRate: 0.5, waiting: 7 }],
  [3, 2_000],
  [11, 1_100],
  [11, 1_250, { acceptedRate: 1, doneRate: 0.8, waiting: 2 }],
])('the backlog of 11 jobs with two writes each, if %i end %i ms apart', ([count, gapMs, backlog]) => {
  expect(findGrowingBacklog(seriesOf(ticks(11, 500, 1_000), 2), seriesOf(ticks(count, 500, gapMs), 2), 11)).toEqual(backlog);
});
