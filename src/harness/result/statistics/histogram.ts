// Latencies in fixed memory, which can be merged: HdrHistogram (Gil Tene). Results store them as base64 of its V2 encoding, which
// every HDR tool reads. The HdrHistogram library is used only in tests, because it is slow: it computes a
// logarithm and two powers for each sample, and visits every bucket to merge.

import { AssertionError } from '../../../runtime/assert.ts';
import { decodeHistogram, encodeHistogram } from './histogram-encoding.ts';
import { quantileRanks95, rankOf } from './quantile-ranks.ts';

/** Longest latency that can be recorded, an hour. Longer latencies are recorded as an hour, and counted in `clipped`. */
const HIGHEST_US = 3_600_000_000;

/** Minimum number of samples above a percentile. With fewer, the percentile is too noisy to compare. */
const SAMPLES_ABOVE = 10;

/** Each doubling of the latency has 2^10 buckets. Below 2^11 us, each microsecond has its own bucket. */
const BITS = 10;

/** Up to this many samples are kept in a list. The array of buckets takes about 70 kB, and a run may have thousands of histograms. */
const MAX_LISTED = 128;
const NO_COUNTS = new Float64Array(0);

/**
 * Returns the bucket of a latency.
 * @param us a whole number below 2^32
 */
function bucketOf(us: number): number {
  const shift = 31 - BITS - Math.clz32(us | (1 << BITS));
  return (shift << BITS) + (us >>> shift);
}

/** The lowest latency of a bucket, in microseconds. */
function startOf(bucket: number): number {
  const shift = Math.max(0, (bucket >> BITS) - 1);
  return (bucket - (shift << BITS)) * (1 << shift);
}

/** Latencies in microseconds, from 1 us to 1 h, with 3 significant digits. */
export class LatencyHistogram {
  /**
   * Count per bucket. The array grows with the largest latency. It holds doubles, because 32-bit counts would overflow within
   * hours.
   */
  #counts = NO_COUNTS;
  /** The bucket of each sample in ascending order, while `#counts` is empty. */
  #listed: number[] = [];
  /** The first bucket with a sample, if there is any. */
  #first = bucketOf(HIGHEST_US);
  #count = 0;
  #max = 0;
  #clipped = 0;

  /** @param us a latency in microseconds, >= 0 */
  record(us: number): void {
    // This avoids `assert`, which would build the message string for every sample.
    if (!(us >= 0)) throw new AssertionError(`a latency must be 0 or more, not ${us} us`);
    if (us > HIGHEST_US) this.#clipped++;
    this.#add(Math.min(HIGHEST_US, us + 0.5) >>> 0, 1);
  }

  #add(us: number, count: number): void {
    const bucket = bucketOf(us);
    if (bucket < this.#counts.length) (this.#counts[bucket] as number) += count;
    else this.#addToBucket(bucket, count);
    this.#count += count;
    if (bucket < this.#first) this.#first = bucket;
    if (us > this.#max) this.#max = us;
  }

  #addToBucket(bucket: number, count: number): void {
    if (this.#counts.length === 0 && count === 1 && this.#listed.length < MAX_LISTED) {
      this.#listed.splice(this.#listed.findLastIndex((each) => each <= bucket) + 1, 0, bucket);
      return;
    }
    if (bucket >= this.#counts.length) this.#grow(bucket);
    (this.#counts[bucket] as number) += count;
  }

  #grow(bucket: number): void {
    const grown = new Float64Array(Math.max(bucket, this.#listed.at(-1) ?? 0) + (2 << BITS));
    grown.set(this.#counts);
    for (const listed of this.#listed) (grown[listed] as number)++;
    this.#listed = [];
    this.#counts = grown;
  }

  get count(): number {
    return this.#count;
  }

  /** Number of latencies above an hour, which are recorded as an hour. */
  get clipped(): number {
    return this.#clipped;
  }

  /** The lowest latency in microseconds, or 0 when empty. */
  get min(): number {
    return this.count === 0 ? 0 : startOf(this.#first);
  }

  /** The highest latency in microseconds, or 0 when empty. */
  get max(): number {
    return this.#max;
  }

  /** The mean latency in microseconds, or 0 when empty. */
  get mean(): number {
    let sum = 0;
    this.#eachBucket((bucket, count) => (sum += Math.floor((startOf(bucket) + startOf(bucket + 1)) / 2) * count));
    return this.count === 0 ? 0 : sum / this.count;
  }

  /** The median in microseconds, however few samples there are. Needs at least one. */
  get median(): number {
    return this.nearestRank(50);
  }

  /** Microseconds at percentile `p` (0 to 100), however few samples there are. Users see and judge this. Needs at least one. */
  nearestRank(p: number): number {
    return p === 0 ? this.min : Math.min(this.#max, this.#ofRank(rankOf(this.count, p)));
  }

  /** Like `nearestRank`, but undefined if fewer than 10 samples lie above the percentile. Comparisons use this. */
  percentile(p: number): number | undefined {
    // Round, because of floating point: 10 of 10,000 samples lie above p99.9, but 10,000 x (1 - 0.999) is 9.99...
    const above = Math.round(this.count * (100 - p) * 1e6) / 1e8;
    return above >= SAMPLES_ABOVE ? this.#ofRank(this.count - above) : undefined;
  }

  /** Number of samples that percentile `p` (0 to below 100) needs. */
  static samplesFor(p: number): number {
    return Math.ceil(Math.round((SAMPLES_ABOVE * 1e8) / (100 - p)) / 1e6);
  }

  /** 95 % interval of percentile `p` (above 0, below 100), in us; undefined if samples are few. */
  interval95(p: number): [number, number] | undefined {
    return this.percentile(p) === undefined ? undefined : this.enclosing95(p);
  }

  /** Like `interval95`, but approximate if there are few samples. Needs at least one. */
  enclosing95(p: number): [number, number] {
    const [low, high] = quantileRanks95(this.count, p / 100);
    return [this.#ofRank(low), this.#ofRank(high)];
  }

  /** Returns the upper bound of the bucket that holds the sample of this rank. Ranks start at 1, and a fraction is rounded up. */
  #ofRank(rank: number): number {
    const listed = this.#listed[Math.max(1, Math.min(this.#count, Math.ceil(rank))) - 1];
    if (listed !== undefined) return startOf(listed + 1) - 1;
    const [counts, last] = [this.#counts, bucketOf(this.#max)];
    let bucket = this.#first;
    for (let seen = 0; bucket < last; bucket++) {
      seen += counts[bucket] as number;
      if (seen >= rank) break;
    }
    return startOf(bucket + 1) - 1;
  }

  #eachBucket(visit: (bucket: number, count: number) => void): void {
    for (const bucket of this.#listed) visit(bucket, 1);
    for (let bucket = this.#first; bucket < this.#counts.length; bucket++) {
      const count = this.#counts[bucket] as number;
      if (count > 0) visit(bucket, count);
    }
  }

  merge(other: LatencyHistogram): void {
    if (other.#counts.length === 0) other.#listed.slice().forEach((bucket) => this.#addToBucket(bucket, 1));
    else {
      const last = bucketOf(other.#max);
      if (last >= this.#counts.length) this.#grow(last);
      const [ours, theirs] = [this.#counts, other.#counts];
      for (let bucket = other.#first; bucket <= last; bucket++) (ours[bucket] as number) += theirs[bucket] as number;
    }
    this.#first = Math.min(this.#first, other.#first);
    this.#max = Math.max(this.#max, other.#max);
    this.#count += other.#count;
    this.#clipped += other.#clipped;
  }

  /** Base64 of HdrHistogram's compressed V2 encoding. */
  encode(): string {
    const counts = new Map<number, number>();
    this.#eachBucket((bucket, count) => counts.set(bucket, (counts.get(bucket) ?? 0) + count));
    return encodeHistogram(counts, Math.max(2_000_000, startOf(bucketOf(this.#max) + 1)));
  }

  /** Reverses `encode`; the maximum is exact to three digits only. @throws Error for other text */
  static decode(text: string): LatencyHistogram {
    try {
      const histogram = new LatencyHistogram();
      for (const [bucket, count] of decodeHistogram(text)) {
        if (bucket > bucketOf(HIGHEST_US)) throw new RangeError('a latency is longer than an hour');
        histogram.#add(startOf(bucket + 1) - 1, count);
      }
      return histogram;
    } catch (error) {
      throw new Error(`the text is not a histogram in HdrHistogram's compressed V2 encoding: '${text.slice(0, 40)}'`, {
        cause: error,
      });
    }
  }
}
