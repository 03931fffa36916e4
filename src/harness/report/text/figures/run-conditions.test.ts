import { expect, test } from 'vitest';
import { describeConditions } from './run-conditions.ts';

const phases = [
  { phase: 'baseline', startMs: 0, endMs: 9_000 },
  { phase: 'fault', startMs: 9_000, endMs: 10_000 },
  { phase: 'after', startMs: 10_000, endMs: 12_000 },
];
const warn = (more: object) => describeConditions({ configuration: {}, phases, roles: [], timeline: [], ...more });

test('a smaller load is named with its reason', () => {
  expect(warn({ machineFit: { size: 'full', rateShare: 1, freeCores: 2 } })).toEqual([]);
  expect(warn({ machineFit: { size: 'reduced', rateShare: 0.4, freeCores: 1.02 } })).toEqual([
    expect.stringMatching(/40 ?% of the usual rates .*only 1.0 cores/),
  ]);
});

test('elections before the load and in a fault are planned, and others are named', () => {
  const roles = [-900, -200, 3_000, 9_500, 11_000].map((atMs, term) => ({ atMs, term, role: 'leader' }));
  expect(warn({ roles })).toEqual([expect.stringContaining('2 unplanned elections, at 3.0s, 11.0s')]);
});

const RISING = [600, 640, 630, 700, 720, 760, 750, 800, 830];

test.each([
  ['constant-vus', RISING, [expect.stringContaining('rose from 630/s to 800/s')]],
  ['ramping-vus', RISING, []],
  ['constant-vus', RISING.toReversed(), []],
  ['constant-vus', [600, 900, 610, 850, 590, 700, 800, 580, 790], []],
])('the throughput of %s with %j', (executor, rates, expected) => {
  const timeline = rates.map((ok, at) => ({ ok, atMs: at * 1_000 }));
  expect(warn({ timeline, configuration: { loads: { users: { executor, startTimeMs: 0 } } } })).toEqual(expected);
});
