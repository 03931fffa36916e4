// Bounds the number of series. Unbounded labels can bring down a metrics server.

import type { LabelBound, Labels } from './signal.ts';

/** Replaces values beyond a label's bound. */
export const OTHER = 'other';

export type GivenLabels = Readonly<Record<string, string | undefined>>;

export class LabelGuard {
  readonly #labels: readonly Label[];

  constructor(labels: Labels) {
    this.#labels = Object.entries(labels).map(([name, bound]) => new Label(name, bound));
  }

  get names(): readonly string[] {
    return this.#labels.map(({ name }) => name);
  }

  /**
   * Returns exactly this metric's labels, in fixed order. Missing and excess values become 'other'.
   */
  fold(given: GivenLabels): Record<string, string> {
    const folded: Record<string, string> = {};
    for (const label of this.#labels) folded[label.name] = label.numberIn(given) === 0 ? OTHER : (given[label.name] as string);
    return folded;
  }

  /** Identifies a series. Two keys are equal exactly if the folded labels are. */
  keyOf(given: GivenLabels): number {
    let key = 0;
    for (const label of this.#labels) key = key * (label.room + 1) + label.numberIn(given);
    return key;
  }
}

class Label {
  readonly name: string;
  /** How many values it admits. */
  readonly room: number;
  readonly #numbers: Map<string, number>;

  constructor(name: string, bound: LabelBound) {
    this.name = name;
    this.#numbers = new Map(bound.kind === 'one-of' ? bound.values.map((value, at) => [value, at + 1]) : []);
    this.room = bound.kind === 'one-of' ? bound.values.length : bound.count;
  }

  /** Returns the value's number, 1 to `room`, or 0 for 'other'. Admits new values if it can. */
  numberIn(given: GivenLabels): number {
    const value = given[this.name];
    if (value === undefined || value === OTHER) return 0;
    const number = this.#numbers.get(value);
    if (number !== undefined) return number;
    return this.#numbers.size < this.room ? this.#numbers.set(value, this.#numbers.size + 1).size : 0;
  }
}
