/**
 * Counts recent calls in a ring of equal buckets. The window is the current bucket and the `buckets
 * - 1` before it, so it may be up to one bucket shorter than `windowMs`.
 */
export class FailureWindow {
  readonly #bucketMs: number;
  readonly #calls: Uint32Array;
  readonly #failures: Uint32Array;
  /** Number of the current bucket, counted from instant 0 of the clock. */
  #newest = Number.NEGATIVE_INFINITY;
  #totalCalls = 0;
  #totalFailures = 0;

  /** @param windowMs > 0 @param buckets an integer >= 1 */
  constructor(windowMs: number, buckets: number) {
    this.#bucketMs = windowMs / buckets;
    this.#calls = new Uint32Array(buckets);
    this.#failures = new Uint32Array(buckets);
  }

  /** Calls in the window at the last `record`. */
  get calls(): number {
    return this.#totalCalls;
  }

  /** Failures in the window at the last `record`. */
  get failures(): number {
    return this.#totalFailures;
  }

  /** Counts a call that ended at `nowMs`, which must not decrease. */
  record(nowMs: number, failed: boolean): void {
    const bucket = Math.floor(nowMs / this.#bucketMs);
    if (bucket > this.#newest) this.#moveTo(bucket);
    const slot = this.#newest % this.#calls.length;
    this.#calls[slot] = (this.#calls[slot] as number) + 1;
    this.#totalCalls++;
    if (!failed) return;
    this.#failures[slot] = (this.#failures[slot] as number) + 1;
    this.#totalFailures++;
  }

  clear(): void {
    this.#calls.fill(0);
    this.#failures.fill(0);
    this.#totalCalls = 0;
    this.#totalFailures = 0;
  }

  #moveTo(bucket: number): void {
    const size = this.#calls.length;
    if (bucket - this.#newest >= size) this.clear();
    else {
      for (let passed = this.#newest + 1; passed <= bucket; passed++) {
        const slot = passed % size;
        this.#totalCalls -= this.#calls[slot] as number;
        this.#totalFailures -= this.#failures[slot] as number;
        this.#calls[slot] = 0;
        this.#failures[slot] = 0;
      }
    }
    this.#newest = bucket;
  }
}
