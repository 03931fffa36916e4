// Estimates a difference from a few paired measurements: a trimmed mean with Student's t (J. Tukey, D. McLaughlin, "Less vulnerable
// confidence and significance procedures for location based on a single sample", Sankhyā A 25, 1963). A rank test needs ten pairs
// or more to be certain, however clear they are, and a round of whole systems can take minutes.

import { assert, known } from '../../../runtime/assert.ts';
import { meanOf, sum } from '../../../runtime/sum.ts';

export interface TrimmedMean {
  readonly mean: number;
  /** Returns the distance from the mean to each end of a two-sided interval. Infinity for a single value. */
  readonly margin: (confidence: number) => number;
}

/** Share of the values that is left out at each end. It is small, because each value that goes costs a degree of freedom. */
const TRIMMED_SHARE = 1 / 8;

/** @param values at least one finite number, independent and symmetric around their centre */
export function trimmedMean(values: readonly number[]): TrimmedMean {
  assert(values.length > 0 && values.every(Number.isFinite), 'there are values, and they are finite');
  const trimmed = Math.floor(TRIMMED_SHARE * values.length);
  const kept = values.toSorted((a, b) => a - b).slice(trimmed, values.length - trimmed);
  const mean = meanOf(kept);
  if (kept.length === 1) return { mean, margin: () => Infinity };
  const lowest = known(kept[0], 'values are kept');
  const highest = known(kept.at(-1), 'values are kept');
  const winsorized = values.map((value) => Math.min(highest, Math.max(lowest, value)));
  const centre = meanOf(winsorized);
  const squares = sum(winsorized, (value) => (value - centre) ** 2);
  const standardError = Math.sqrt(squares / (kept.length * (kept.length - 1)));
  return { mean, margin: (confidence) => standardError * criticalT(confidence, kept.length - 1) };
}

/** Halving the range of angles this often gives nine digits. */
const BISECTIONS = 32;

/** Returns the t that Student's distribution exceeds in size with the probability 1 - `confidence`. */
export function criticalT(confidence: number, degrees: number): number {
  let low = 0;
  let high = Math.PI / 2;
  for (let step = 0; step < BISECTIONS; step++) {
    const middle = (low + high) / 2;
    if (probabilityWithin(middle, degrees) < confidence) low = middle;
    else high = middle;
  }
  return Math.sqrt(degrees) * Math.tan(low);
}

/** P(|T| < t) for the angle atan(t / sqrt(degrees)). M. Abramowitz, I. Stegun, "Handbook of Mathematical Functions", 26.7.3 and 4. */
function probabilityWithin(angle: number, degrees: number): number {
  const isOdd = degrees % 2 === 1;
  const cosine = Math.cos(angle);
  let term = isOdd ? cosine : 1;
  let series = 0;
  for (let power = isOdd ? 1 : 0; power <= degrees - 2; power += 2) {
    series += term;
    term *= (cosine ** 2 * (power + 1)) / (power + 2);
  }
  const product = Math.sin(angle) * series;
  return isOdd ? (2 / Math.PI) * (angle + product) : product;
}
