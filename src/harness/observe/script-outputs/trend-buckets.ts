// The values of one series of a trend, in the exponential buckets of Prometheus's native histograms. An HDR histogram for each of
// thousands of series would take too much memory.

/** A bucket ends at 2 to the power of index / 2^schema. At schema 8, neighbouring bounds differ by 0.3 %. */
const SCHEMA = 8;

export class TrendBuckets {
  count = 0;
  sum = 0;
  min = Infinity;
  max = -Infinity;
  zeros = 0;
  readonly #sides = { positive: new Map<number, number>(), negative: new Map<number, number>() };

  add(value: number): void {
    this.count++;
    this.sum += value;
    this.min = Math.min(this.min, value);
    this.max = Math.max(this.max, value);
    if (value === 0) return void this.zeros++;
    const counts = this.#sides[value > 0 ? 'positive' : 'negative'];
    const index = Math.ceil(Math.log2(Math.abs(value)) * 2 ** SCHEMA);
    counts.set(index, (counts.get(index) ?? 0) + 1);
  }

  /** Returns the buckets that have values, by rising index. @param schema at most 8 */
  list(side: 'positive' | 'negative', schema = SCHEMA): [index: number, count: number][] {
    const merged = new Map<number, number>();
    for (const [fine, count] of this.#sides[side]) {
      const index = Math.ceil(fine / 2 ** (SCHEMA - schema));
      merged.set(index, (merged.get(index) ?? 0) + count);
    }
    return [...merged].sort(([a], [b]) => a - b);
  }

  /** Interpolates between the two nearest values, as k6 does. @param share from 0 to 1 */
  quantile(share: number): number {
    const middle = (index: number): number => 2 ** ((index - 0.5) / 2 ** SCHEMA);
    const buckets = [
      ...this.list('negative')
        .map(([index, count]) => ({ value: -middle(index), count }))
        .reverse(),
      { value: 0, count: this.zeros },
      ...this.list('positive').map(([index, count]) => ({ value: middle(index), count })),
    ];
    const valueAt = (rank: number): number => {
      let seen = 0;
      const { value = this.max } = buckets.find(({ count }) => (seen += count) > rank) ?? {};
      return Math.min(this.max, Math.max(this.min, value));
    };
    const rank = share * (this.count - 1);
    const low = valueAt(Math.floor(rank));
    return low + (valueAt(Math.ceil(rank)) - low) * (rank % 1);
  }
}
