import { expect, test } from 'vitest';
import { validateScenario } from '../../scenario/validate.ts';
import { hasManyUsers } from './small-heap.ts';

const workload = { kind: 'http', url: 'http://127.0.0.1:1/' };
const users = (vus: number) => ({ executor: 'constant-vus', vus, duration: '5s', workload });
const OPEN = { executor: 'constant-arrival-rate', rate: 10, duration: '5s', preAllocatedVUs: 1, maxVUs: 9_000, workload };

test.each([
  ['few users', { a: users(100) }, false],
  ['two loads of 3,000 users', { a: users(3_000), b: users(3_000) }, true],
  ['a large reserve of an open loop', { a: OPEN }, false],
])('with %s, a small heap is %j', (_, loads, expected) => {
  const scenario = validateScenario({ name: 'a', description: 'A load.', system: { kind: 'external' }, loads }, 'a', '/a.ts');
  expect(hasManyUsers(scenario)).toBe(expected);
});
