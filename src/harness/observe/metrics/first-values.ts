// Prometheus sees an increase only between two samples, so it loses the first value of a series. Many series appear only with
// their first event: a script's request, an error code, a labelled counter of a member. Such a series gets a 0 before that value.

import type { Family } from './exposition.ts';
import type { Sample } from './sample-line.ts';

/** A target with more series gets no further zeros. The record of a run has the same limit. */
const MAX_SERIES = 100_000;

/**
 * Whether the new series of a family were 0 at the scrape before.
 * @param isFirstScrape a member may have counted before the run, and only the counts of the load are known to begin with it
 */
export function beginsAtZero({ name, type }: Pick<Family, 'name' | 'type'>, isFirstScrape: boolean): boolean {
  if (type !== 'counter' && type !== 'histogram') return false;
  return !isFirstScrape || /^distributed_(load|flow)_/.test(name);
}

/** Remembers the series of one target. */
export class FirstValues {
  /** The labels of the known series, by their family. */
  readonly #known = new Map<string, Set<string>>();
  #count = 0;
  #isFirstScrape = true;

  /** Returns the series that this scrape has for the first time, with the value 0. Call it for each scrape with a response. */
  zerosBefore(families: readonly Family[]): Family[] {
    const isFirstScrape = this.#isFirstScrape;
    this.#isFirstScrape = false;
    const zeros: Family[] = [];
    for (const family of families) {
      if (!beginsAtZero(family, false)) continue;
      // A series with '_created' holds a time.
      const counts = this.#takeNew(family).filter(({ name }) => !name.endsWith('_created'));
      if (!beginsAtZero(family, isFirstScrape) || counts.every(({ value }) => Number(value) === 0)) continue;
      zeros.push({ ...family, samples: counts.map((sample) => ({ ...sample, value: '0', exemplar: undefined })) });
    }
    return zeros;
  }

  #takeNew({ name, samples }: Family): Sample[] {
    if (this.#count > MAX_SERIES) return [];
    const known = this.#known.getOrInsertComputed(name, () => new Set<string>());
    const added = samples.filter(({ labels }) => !known.has(labels));
    for (const { labels } of added) known.add(labels);
    this.#count += added.length;
    return added;
  }
}
