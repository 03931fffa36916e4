// Response times in a few dozen bytes: counts in buckets of equal width on a log axis, ten per
// decade. Coarser than LatencyHistogram, but small enough for every second of a run.

/** Number of buckets per power of ten. Each bucket's upper bound is 26 % above its lower bound. */
const PER_DECADE = 10;

/**
 * Number of buckets. The first bucket begins at 1 us and also counts shorter times. The last bucket ends at 1.1 h and also counts
 * longer times.
 */
export const BUCKETS = 96;

/** Edges of the buckets, in microseconds. */
const EDGES = Array.from({ length: BUCKETS + 1 }, (_, bucket) => 10 ** (bucket / PER_DECADE));

/** Returns the lower bound of `bucket` (0 to 96) in milliseconds. It is also the upper bound of the previous bucket. */
export function edgeMs(bucket: number): number {
  return (EDGES[bucket] as number) / 1_000;
}

export class Distribution {
  /** The count of each bucket. This is not a copy, so do not change it. */
  readonly counts: Uint32Array;

  constructor() {
    this.counts = new Uint32Array(BUCKETS);
  }

  /** @param us a response time in microseconds, >= 0 */
  record(us: number): void {
    const bucket = bucketOf(us);
    this.counts[bucket] = (this.counts[bucket] as number) + 1;
  }

  merge({ counts }: Distribution): void {
    for (let bucket = 0; bucket < BUCKETS; bucket++) (this.counts[bucket] as number) += counts[bucket] as number;
  }

  /** Encodes the counts as `Second.distribution` in run.json. Undefined if nothing was recorded. */
  encode(): number[] | undefined {
    const first = this.counts.findIndex((count) => count > 0);
    if (first < 0) return undefined;
    const numbers = [first];
    let empty = 0;
    for (const count of this.counts.subarray(first)) {
      if (count === 0) empty++;
      else {
        if (empty > 0) numbers.push(-empty);
        numbers.push(count);
        empty = 0;
      }
    }
    return numbers;
  }

  /** Reverses `encode`. @throws Error for other numbers */
  static decode([first, ...rest]: readonly number[]): Distribution {
    const distribution = new Distribution();
    let bucket = first ?? -1;
    let isSound = bucket >= 0 && rest.length > 0 && (rest.at(-1) as number) > 0;
    for (const number of rest) {
      isSound &&= number !== 0 && bucket < BUCKETS;
      if (number > 0) distribution.counts[bucket++] = number;
      else bucket -= number;
    }
    if (!isSound || bucket > BUCKETS)
      throw new Error(
        `a stored latency distribution is invalid: its counts must fit ${BUCKETS} histogram buckets, but it is: [${[first, ...rest].join(', ')}]. Restore the result's file, or repeat the run`,
      );
    return distribution;
  }
}

function bucketOf(us: number): number {
  if (us < 1) return 0;
  const near = Math.min(BUCKETS - 1, Math.floor(Math.log10(us) * PER_DECADE));
  // The logarithm has rounding errors, so compare with the exact bucket edges.
  if (us < (EDGES[near] as number)) return near - 1;
  return us >= (EDGES[near + 1] as number) ? Math.min(BUCKETS - 1, near + 1) : near;
}
