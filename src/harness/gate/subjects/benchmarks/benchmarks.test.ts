import { expect, test } from 'vitest';
import { sizeBeside } from './benchmarks.ts';

test('both sides make the same number of calls in a sample, unless one is much slower', () => {
  const base = { calls: 30, sampleMs: 3 };
  // A disturbed calibration found fewer calls, though the code is the same.
  expect(sizeBeside(base, { calls: 6, sampleMs: 3 })).toEqual({ calls: 30, sampleMs: 15 });
  expect(sizeBeside(base, { calls: 90, sampleMs: 3 })).toEqual({ calls: 30, sampleMs: 1 });
  // Samples of a call that became a hundred times slower would eat the budget of other benchmarks.
  expect(sizeBeside(base, { calls: 1, sampleMs: 10 })).toEqual({ calls: 1, sampleMs: 10 });
});
