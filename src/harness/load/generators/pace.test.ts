import { expect, test } from 'vitest';
import type { Load } from '../../scenario/loads.ts';
import { arrivals, closedLoop, ramp, scenarioOf } from '../users/testing/fake-server.ts';
import { choosePace } from './pace.ts';

const workload = { kind: 'http', url: 'http://127.0.0.1:1/' } as const;
const http = (rate: number): Load => arrivals(rate, '1s', { workload });
const LIGHT = { shortestWaitMs: 0.1, needsRehearsal: false };
const FAST = { shortestWaitMs: 0.4, needsRehearsal: true };

test.each<[string, Record<string, Load>, number, unknown]>([
  ['a closed loop', { a: closedLoop(32, '1s', { workload }) }, 1, undefined],
  ['a light load', { a: http(10_000) }, 1, LIGHT],
  ['a fast load', { a: http(20_000) }, 1, FAST],
  ['two light loads that are fast together', { a: http(6_000), b: http(6_000) }, 1, FAST],
  ['a fast load that four generators share', { a: http(20_000) }, 4, LIGHT],
  ['a fast load of another protocol', { a: arrivals(20_000, '1s') }, 1, { ...FAST, needsRehearsal: false }],
  ['a ramp', { a: ramp([{ target: 50_000, duration: '1s' }], { workload }) }, 1, LIGHT],
])('the pace of %s', (_, loads, of, pace) => {
  expect(choosePace(scenarioOf(loads), { index: 0, of })).toEqual(pace);
});
