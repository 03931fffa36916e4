// Notices a sample that a threshold's tags miss only by their spelling. Such a threshold selects nothing, and must not pass.

import { findMeant } from '../../runtime/misspelling.ts';
import type { Series, Tags } from './valid-script.ts';

/** Limit on the values that are compared for one series, because a tag may have a new value in every sample. */
const MAX_VALUES = 200;

export class NearTags {
  readonly #compared = new Map<Series, Set<string>>();

  /**
   * Returns the tag of a sample that the series probably means, as NAME:VALUE. Each is returned once.
   * @param valueOf returns the sample's value of a tag, which may also come from its user or its load
   */
  find(series: Series, own: Tags | undefined, valueOf: (name: string) => Tags[string]): string | undefined {
    const compared = this.#compared.get(series) ?? new Set<string>();
    this.#compared.set(series, compared);
    if (compared.size >= MAX_VALUES) return undefined;
    const missed = series.tags.filter(([name, wanted]) => String(valueOf(name)) !== wanted);
    const [name, wanted] = missed[0] ?? [];
    if (missed.length > 1 || name === undefined || wanted === undefined) return undefined;
    const value = valueOf(name);
    const keys = value === undefined ? Object.keys(own ?? {}) : [];
    const sample = `${name}:${value} ${keys.join()}`;
    if (compared.has(sample)) return undefined;
    compared.add(sample);
    if (value !== undefined) return findMeant(wanted, [String(value)]) && `${name}:${value}`;
    const key = findMeant(name, keys);
    return key && `${key}:${wanted}`;
  }
}
