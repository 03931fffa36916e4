import { expect, test } from 'vitest';
import { exceeds, hasRisen } from './chance.ts';

function choose(n: number, k: number): bigint {
  let result = 1n;
  for (let at = 1; at <= k; at++) result = (result * BigInt(n - at + 1)) / BigInt(at);
  return result;
}

const upTo = (last: number) => Array.from({ length: last + 1 }, (_, at) => at);
const sum = (terms: bigint[]) => terms.reduce((total, term) => total + term, 0n);

test.each([1, 7, 30, 99])('the binomial test agrees with exact arithmetic at %i percent', (percent) => {
  for (const tried of [0, 1, 2, 3, 5, 20, 61, 150]) {
    const terms = upTo(tried).map(
      (k) => choose(tried, k) * BigInt(percent) ** BigInt(k) * BigInt(100 - percent) ** BigInt(tried - k),
    );
    const expected = upTo(tried).map((failed) => sum(terms.slice(failed)) * 1_000n < 100n ** BigInt(tried));
    expect(upTo(tried).map((failed) => exceeds({ failed, tried }, percent / 100))).toEqual(expected);
  }
});

test.each([
  [0, 9],
  [9, 0],
  [40, 3],
  [12, 25],
  [60, 60],
])("Fisher's test agrees with exact arithmetic for %i tries before and %i after", (first, second) => {
  for (const before of upTo(first)) {
    const expected = upTo(second).map((after) => {
      const terms = upTo(Math.min(before, second - after)).map(
        (more) => choose(second, after + more) * choose(first, before - more),
      );
      return sum(terms) * 1_000n < choose(first + second, before + after);
    });
    const found = upTo(second).map((after) => hasRisen({ failed: before, tried: first }, { failed: after, tried: second }));
    expect(found).toEqual(expected);
  }
});

test('both tests work for a hundred million tries', () => {
  const tried = 1e8;
  // The standard deviation is 995 failures, and that of a difference 1,407. The limit is at 3.09 of them.
  expect([0, 1_002_900, 1_003_300, tried].map((failed) => exceeds({ failed, tried }, 0.01))).toEqual([false, false, true, true]);
  expect([0, 1_004_100, 1_004_600, tried].map((failed) => hasRisen({ failed: 1e6, tried }, { failed, tried }))).toEqual([
    false,
    false,
    true,
    true,
  ]);
});
