import { expect, test } from 'vitest';
import { startOrder } from './start-order.ts';

const order = (needs: Readonly<Record<string, readonly string[]>>) =>
  Object.fromEntries(startOrder(new Map(Object.entries(needs).map(([service, needed]) => [service, new Set(needed)]))));

test('a service waits for what it needs', () => {
  expect(order({ api: ['postgres', 'redis'], postgres: [], redis: [] })).toEqual({
    api: ['postgres', 'redis'],
    postgres: [],
    redis: [],
  });
});

test('services that need one another start together, and what needs them waits for both', () => {
  expect(order({ a: ['b'], b: ['c'], c: ['a', 'store'], store: [], front: ['a'] })).toEqual({
    a: [],
    b: [],
    c: ['store'],
    store: [],
    front: ['a'],
  });
});

test('the members of a cluster do not wait for one another', () => {
  expect(order({ redis: ['redis'] })).toEqual({ redis: [] });
});
