// S. Holm, "A simple sequentially rejective multiple test procedure", Scandinavian Journal of
// Statistics 6, 1979. With it, many tests raise a false alarm no more often than a single one.

import { assert } from '../../../runtime/assert.ts';

/** Adjusted p-values. Rejecting those up to alpha keeps the family-wise error rate within alpha. */
export function holm(probabilities: readonly number[]): number[] {
  assert(
    probabilities.every((p) => p >= 0 && p <= 1),
    'every p is from 0 to 1',
  );
  const ascending = probabilities.map((p, at) => ({ p, at })).sort((a, b) => a.p - b.p);
  const adjusted = Array.from({ length: probabilities.length }, () => 1);
  let highest = 0;
  for (const [rank, { p, at }] of ascending.entries()) {
    // Adjusted values must not decrease as p increases, so that the order of rejection is preserved.
    highest = Math.max(highest, Math.min(1, (probabilities.length - rank) * p));
    adjusted[at] = highest;
  }
  return adjusted;
}
