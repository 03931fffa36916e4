import { expect, test } from 'vitest';
import { arrivals, closedLoop, scenarioOf } from '../load/users/testing/fake-server.ts';
import { defaultGenerators } from './default-generators.ts';

const workload = { kind: 'http', url: 'http://127.0.0.1/' } as const;

test.each([
  ['a slow rate', arrivals(200, '1s', { workload }), 16, 1],
  ['a fast one', arrivals(50_000, '1s', { workload }), 16, 5],
  ['a fast one on two cores', arrivals(50_000, '1s', { workload }), 2, 1],
  ['a fast one on four cores', arrivals(50_000, '1s', { workload }), 4, 1],
  ['many users', closedLoop(64, '1s', { workload }), 8, 3],
  ['many users on a large machine', closedLoop(1_000, '1s', { workload }), 64, 8],
  ['operations that a seed must repeat', closedLoop(1_000, '1s'), 64, 1],
])('%s', (_, load, cores, generators) => {
  expect(defaultGenerators(Object.values(scenarioOf({ a: load }).loads), cores)).toBe(generators);
});
