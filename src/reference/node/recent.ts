/** The latest rows of a table of numbers. The garbage collector has nothing to do for them. */
export class Recent<Row extends readonly number[]> {
  readonly #cells: Float64Array;
  readonly #capacity: number;
  readonly #width: number;
  #added = 0;

  /** @param capacity number of rows, >= 1 */
  constructor(capacity: number, width: Row['length']) {
    // Filling makes the system provide the memory now, and not page by page under load.
    this.#cells = new Float64Array(capacity * width).fill(NaN);
    this.#capacity = capacity;
    this.#width = width;
  }

  get size(): number {
    return Math.min(this.#added, this.#capacity);
  }

  add(row: Row): void {
    const start = (this.#added++ % this.#capacity) * this.#width;
    for (let column = 0; column < row.length; column++) this.#cells[start + column] = row[column] as number;
  }

  /** @param age 0 for the newest row, and less than `size` */
  cell(age: number, column: number): number {
    return this.#cells[((this.#added - 1 - age) % this.#capacity) * this.#width + column] as number;
  }

  /** Counts the rows with more than `value` in a column whose values never decrease. */
  countAbove(column: number, value: number): number {
    let [low, high] = [0, this.size];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.cell(middle, column) > value) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  row(age: number): Row {
    const row: number[] = [];
    for (let column = 0; column < this.#width; column++) row.push(this.cell(age, column));
    return row as readonly number[] as Row;
  }
}
