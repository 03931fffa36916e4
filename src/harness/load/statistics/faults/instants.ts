// A compact set of instants, to the millisecond.

/** Initial size: 64 Ki milliseconds, about a minute. It doubles as needed. A day takes 10.8 MB. */
const INITIAL_WORDS = 2_048;

/** A set of instants >= 0, stored as one bit for each millisecond since the start of the scenario. */
export class InstantSet {
  #bits = new Uint32Array(INITIAL_WORDS);

  add(ms: number): void {
    const slot = Math.floor(ms);
    const word = slot >>> 5;
    if (word >= this.#bits.length) this.#grow(word + 1);
    // The result is a signed 32-bit integer, which the array stores as unsigned.
    this.#bits[word] = (this.#bits[word] as number) | (1 << (slot & 31));
  }

  /** Whether the set has the millisecond `slot`, a whole number >= 0. */
  has(slot: number): boolean {
    return ((this.#bits[slot >>> 5] ?? 0) & (1 << (slot & 31))) !== 0;
  }

  /** Returns the first millisecond in the set that is at or after `slot`, a whole number >= 0. */
  next(slot: number): number | undefined {
    // In the slot's own 32-bit word, ignore the bits before the slot. In later words, all bits count.
    let mask = -1 << (slot & 31);
    for (let word = slot >>> 5; word < this.#bits.length; word++) {
      const found = (this.#bits[word] as number) & mask;
      // x & -x isolates the lowest bit.
      if (found !== 0) return word * 32 + 31 - Math.clz32(found & -found);
      mask = -1;
    }
    return undefined;
  }

  /** Returns the last millisecond in the set that is at or before `slot`, a whole number >= 0. */
  previous(slot: number): number | undefined {
    // In the slot's own 32-bit word, ignore the bits after the slot.
    const mask = -1 >>> (31 - (slot & 31));
    for (let word = Math.min(slot >>> 5, this.#bits.length - 1); word >= 0; word--) {
      const found = (this.#bits[word] as number) & (word === slot >>> 5 ? mask : -1);
      if (found !== 0) return word * 32 + 31 - Math.clz32(found);
    }
    return undefined;
  }

  #grow(words: number): void {
    const grown = new Uint32Array(Math.max(words, this.#bits.length * 2));
    grown.set(this.#bits);
    this.#bits = grown;
  }
}
