/** Exponent of the distribution, as in YCSB. */
const EXPONENT = 0.99;

/**
 * Chooses ranks 0 to n - 1 with probabilities proportional to 1 / (rank + 1)^0.99, in constant
 * time. After Gray, Sundaresan, Englert, Baclawski, Weinberger: Quickly Generating Billion-Record
 * Synthetic Databases (SIGMOD 1994), as in YCSB's ZipfianGenerator. Exact for ranks 0 and 1, and
 * approximate for others. Popular ranks are neighbours, which does not matter here.
 */
export class Zipfian {
  readonly #n: number;
  readonly #zeta: number;
  readonly #alpha = 1 / (1 - EXPONENT);
  readonly #eta: number;

  /** @param n number of ranks, >= 1. Construction takes O(n) time */
  constructor(n: number) {
    if (!(Number.isInteger(n) && n >= 1)) throw new RangeError(`a zipfian distribution needs at least 1 item, not ${n}`);
    let zeta = 0;
    for (let rank = 1; rank <= n; rank++) zeta += 1 / rank ** EXPONENT;
    this.#n = n;
    this.#zeta = zeta;
    this.#eta = (1 - (2 / n) ** (1 - EXPONENT)) / (1 - (1 + 0.5 ** EXPONENT) / zeta);
  }

  /** Returns the rank for a uniformly distributed number, 0 <= u < 1. */
  draw(u: number): number {
    const area = u * this.#zeta;
    if (area < 1 || this.#n === 1) return 0;
    if (area < 1 + 0.5 ** EXPONENT || this.#n === 2) return 1;
    return Math.min(this.#n - 1, Math.floor(this.#n * (this.#eta * u - this.#eta + 1) ** this.#alpha));
  }
}
