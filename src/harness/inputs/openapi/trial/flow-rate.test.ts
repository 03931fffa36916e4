import { expect, test } from 'vitest';
import { chooseFlowRate, findTooSlow } from './flow-rate.ts';

test.for([
  [1, undefined, 10],
  [40, 20, 3],
  [5, 120, 3],
  [18, 700, 0.5],
  [18, 9_000, 0.05],
])('%i requests in %s ms start %d times a second', ([requests, iterationMs, rate]) => {
  expect(chooseFlowRate(requests, iterationMs)).toBe(rate);
});

test.for([
  [200, []],
  [300, ['sign up']],
  [600, ['sign up', 'create']],
])('with passwords that take %i ms, a flow goes without %j', async ([ms, expected]) => {
  const durations = new Map(Object.entries({ create: ms, 'sign up': ms, list: 5, read: 5, delete: 5 }));
  const all = [...durations.keys()];
  const slow = await findTooSlow(all, durations, 1, (leftOut) =>
    Promise.resolve(all.filter((name) => !leftOut.some(({ operation }) => operation === name.replace('delete', 'create')))),
  );
  expect(slow.map(({ operation }) => operation)).toEqual(expected);
});
