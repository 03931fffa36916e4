// Writes whole numbers as steps from their earlier values. One observation raises dozens of neighbouring buckets of a histogram, so
// most of a scrape is runs of small steps.

export type ValueChange = readonly [series: number, value: number | string, exemplar?: string];

/** The position of the first series, and then the step of it and of each next one. */
export type StepRun = readonly [firstSeries: number, ...steps: number[]];

/** Holds the latest values of one target. Its writer and its reader each have one. */
export class ValueSteps {
  readonly #values = new Map<number, number | string>();

  /** Splits the changes of a scrape into those that steps can express, and the others. */
  encode(changes: readonly ValueChange[]): { readonly changed: ValueChange[]; readonly steps: StepRun[] } {
    const changed: ValueChange[] = [];
    const steps: [number, ...number[]][] = [];
    for (const change of changes) {
      const [series, value, exemplar] = change;
      const before = this.#values.get(series);
      this.#values.set(series, value);
      if (exemplar !== undefined || !isWhole(value) || !isWhole(before) || !isWhole(value - before)) {
        changed.push(change);
        continue;
      }
      const run = steps.at(-1);
      if (run !== undefined && run[0] + run.length - 1 === series) run.push(value - before);
      else steps.push([series, value - before]);
    }
    return { changed, steps };
  }

  decode(changed: readonly ValueChange[], steps: readonly StepRun[]): ValueChange[] {
    const all = [...changed];
    for (const [first, ...run] of steps)
      for (const [at, step] of run.entries()) all.push([first + at, Number(this.#values.get(first + at)) + step]);
    for (const [series, value] of all) this.#values.set(series, value);
    return all;
  }
}

function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value);
}
