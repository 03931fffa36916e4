import { expect, test } from 'vitest';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { totalSection } from './totals.ts';

test.for([
  [{ count: 20, okPerSecond: 1.8 }, true],
  [{ count: 20, okPerSecond: 1.71 }, false],
  [{ count: 60, okPerSecond: 5.4 }, false],
])('beside the requests %j, a note on the warm-up in the total rate of 1.7 is %s', ([requests, isSaid]) => {
  const totals = { scheduled: 20, started: 20, ok: 20, fail: 0, info: 0, dropped: 0, okPerSecond: 1.7 };
  const section = totalSection({ ...sampleRun().scenarios[0], totals, requests: [requests] });
  expect(JSON.stringify(section).includes('this rate includes the warm-up')).toBe(isSaid);
});
