import { expect, test } from 'vitest';
import { isInShard } from './shard.ts';

const shardsOf = (id: string, of: number) =>
  Array.from({ length: of }, (_, at) => at + 1).filter((index) => isInShard(id, { index, of }));

test.each([1, 2, 3, 7])('every name is in exactly one of %d shards, and they are about equally large', (of) => {
  const places = Array.from({ length: 700 }, (_, at) => shardsOf(`orders/case-${at}`, of));
  expect(places.filter(({ length }) => length !== 1)).toEqual([]);
  const sizes = [...Map.groupBy(places.flat(), (index) => index).values()].map(({ length }) => length);
  expect(sizes).toHaveLength(of);
  expect(Math.min(...sizes)).toBeGreaterThan((0.75 * 700) / of);
});

test('the name alone decides, so jobs on different machines and versions agree', () => {
  // SHA-256 of 'abc' begins with ba7816bf.
  expect(shardsOf('abc', 1_000)).toEqual([(0xba7816bf % 1_000) + 1]);
});
