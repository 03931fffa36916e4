import { expect, test } from 'vitest';
import { Random } from './random.ts';
import { hashText, seedOfHash } from './seed-hash.ts';

// The numbers are those of the releases, so that a recorded seed repeats its run.
test.each([
  [1, 'flow/7', 179797245341941, 1518493702],
  [9007199254740991, '', 3359485375834838, 1880816897],
  [2147483653, 'é😀/123456', 3979794341404168, 3174822935],
])('seed %i forks with the label %j', (seed, label, forked, first) => {
  const random = new Random(seed).fork(label);
  expect([random.seed, random.uint32()]).toEqual([forked, first]);
  expect(seedOfHash(hashText(label, hashText(`${seed}/`)))).toBe(forked);
});
