// Values of any size and sign, to four significant digits. LatencyHistogram is faster, but holds
// only times up to an hour.

import { quantileRanks95, rankOf } from '../../../result/statistics/quantile-ranks.ts';

const DIGITS = 4;
/** A look-up is faster than a power for each sample. */
const POWERS_OF_TEN = Float64Array.from({ length: 309 }, (_, exponent) => 10 ** exponent);

export class ValueHistogram {
  /** How often each rounded value occurred. There are at most 9,000 entries for each power of ten. */
  readonly #counts = new Map<number, number>();
  #sum = 0;
  count = 0;
  min = Infinity;
  max = -Infinity;

  /**
   * Adds a value.
   * @param value must be finite
   */
  record(value: number): void {
    const key = rounded(value);
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    this.#sum += value;
    this.count++;
    if (value < this.min) this.min = value;
    if (value > this.max) this.max = value;
  }

  merge(other: ValueHistogram): void {
    for (const [key, count] of other.#counts) this.#counts.set(key, (this.#counts.get(key) ?? 0) + count);
    this.#sum += other.#sum;
    this.count += other.count;
    this.min = Math.min(this.min, other.min);
    this.max = Math.max(this.max, other.max);
  }

  get mean(): number {
    return this.#within(this.#sum / this.count);
  }

  /** Returns percentile `p` (0 to 100) by the nearest rank. Needs at least one value. */
  nearestRank(p: number): number {
    return this.#ofRank(rankOf(this.count, p));
  }

  /** Returns percentile `p` by linear interpolation between the two nearest values, as k6 does. Needs at least one value. */
  interpolated(p: number): number {
    const rank = 1 + ((this.count - 1) * p) / 100;
    const lower = this.#ofRank(Math.floor(rank));
    return lower + (this.#ofRank(Math.ceil(rank)) - lower) * (rank % 1);
  }

  /** Values between which the true percentile lies, with 95 % confidence. */
  enclosing95(p: number): [number, number] {
    const [low, high] = quantileRanks95(this.count, p / 100);
    return [this.#ofRank(low), this.#ofRank(high)];
  }

  #ofRank(rank: number): number {
    if (rank === 1) return this.min;
    if (rank === this.count) return this.max;
    let seen = 0;
    const keys = Float64Array.from(this.#counts.keys()).sort();
    return this.#within(keys.find((key) => (seen += this.#counts.get(key) as number) >= rank) ?? this.max);
  }

  #within(value: number): number {
    return Math.min(this.max, Math.max(this.min, value));
  }
}

function rounded(value: number): number {
  const exponent = DIGITS - 1 - Math.floor(Math.log10(Math.abs(value)));
  if (exponent > 300) return 0;
  // For a negative exponent, divide by the positive power of ten. That power is exact in floating point, and its inverse is not.
  const power = POWERS_OF_TEN[Math.abs(exponent)] as number;
  return exponent >= 0 ? Math.round(value * power) / power : Math.round(value / power) * power;
}
