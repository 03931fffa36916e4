// Tells equal names apart by a number.

export class UniqueNames {
  readonly #separator: string;
  readonly #taken = new Set<string>();
  /** The number to try next for each stem. All lower numbers are taken. */
  readonly #nextNumbers = new Map<string, number>();

  /** @param separator stands between a stem and its number */
  constructor(separator: string) {
    this.#separator = separator;
  }

  /** Returns the stem if it is free, or else the stem with the lowest free number from 2. */
  take(stem: string): string {
    let name = stem;
    let number = this.#nextNumbers.get(stem) ?? 2;
    while (this.#taken.has(name)) name = `${stem}${this.#separator}${number++}`;
    this.#nextNumbers.set(stem, number);
    this.#taken.add(name);
    return name;
  }
}
