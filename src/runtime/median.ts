import { known } from './assert.ts';

/** The middle number, or the mean of the two in the middle. Needs at least one, in any order. */
export function medianOf(numbers: ArrayLike<number>): number {
  // A typed array sorts without a comparator. There may be hundreds of thousands of values.
  const sorted = Float64Array.from(numbers).sort();
  const middle = sorted.length / 2;
  const [low, high] = [sorted[Math.ceil(middle) - 1], sorted[Math.floor(middle)]];
  return (known(low, 'a median needs a number') + known(high, 'a median needs a number')) / 2;
}

/** Like `medianOf`, but takes the higher of two in the middle. Returns 0 if there are no numbers. */
export function highMedianOf(numbers: ArrayLike<number>): number {
  return Float64Array.from(numbers).sort()[numbers.length >>> 1] ?? 0;
}
