import { expect, test } from 'vitest';
import { InFlight } from './in-flight.ts';

test('a value is taken once', () => {
  const requests = new InFlight<number, string[]>();
  requests.set(7, ['a']);
  expect([requests.size, requests.get(7), requests.get(8)]).toEqual([1, ['a'], undefined]);
  expect([requests.take(7), requests.take(7), requests.size]).toEqual([['a'], undefined, 0]);
});

test('takeAll yields the oldest first, and skips what is taken meanwhile', () => {
  const requests = new InFlight<string, { name: string }>();
  for (const name of ['c', 'a', 'b']) requests.set(name, { name });
  const names: string[] = [];
  for (const { name } of requests.takeAll()) {
    names.push(name);
    requests.take('a');
  }
  expect([names, requests.size]).toEqual([['c', 'b'], 0]);
});
