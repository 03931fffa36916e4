import { expect, test } from 'vitest';
import { chooseFlowRate } from './flow-rate.ts';

test.for([
  [1, undefined, 10],
  [40, 20, 3],
  [5, 120, 3],
  [18, 700, 0.5],
  [18, 9_000, 0.25],
])('%i requests in %s ms start %d times a second', ([requests, iterationMs, rate]) => {
  expect(chooseFlowRate(requests, iterationMs)).toBe(rate);
});
