// Remembers a few of the tags that users gave, to explain a threshold whose tags matched nothing.

import { didYouMean } from '../../../../runtime/did-you-mean.ts';
import { findMeant } from '../../../../runtime/misspelling.ts';
import { cut } from '../../../result/storage/text-limits.ts';
import { BUILT_IN_TAGS } from '../../../scenario/thresholds.ts';
import type { Tags } from '../../../workloads/tags.ts';
import type { TagFilter, TagFilters } from './tag-filters.ts';

/** Limit on the remembered keys that no threshold names, and on the remembered values of a key. */
const MAX_SEEN = 20;

export class SeenTags {
  readonly #filters: TagFilters;
  /** Values are kept only for keys that a threshold names, because others may hold ids or secrets. */
  readonly #values = new Map<string, Set<string> | undefined>();

  constructor(filters: TagFilters) {
    this.#filters = filters;
  }

  /** Returns those of the tags that were new, in the form in which they are remembered. Undefined if none was. */
  add(tags: Tags): Tags | undefined {
    let added: [string, string][] | undefined;
    for (const key in tags) {
      if (tags[key] === undefined) continue;
      if (!this.#values.has(key)) {
        if (this.#filters.hasKey(key)) this.#values.set(key, new Set());
        else if (this.#values.size < MAX_SEEN && cut(key, 'name') === key) {
          this.#values.set(key, undefined);
          (added ??= []).push([key, '']);
        }
      }
      const values = this.#values.get(key);
      if (values === undefined || values.size >= MAX_SEEN) continue;
      const value = cut(String(tags[key]), 'name');
      if (!values.has(value)) (added ??= []).push([key, value]);
      values.add(value);
    }
    return added && Object.fromEntries(added);
  }

  /** Whether a key or a value of the filter never occurred, and one that did is spelt almost like it. */
  isMisspelt(filter: TagFilter): boolean {
    return Object.entries(filter).some(([key, value]) => {
      const values = this.#values.get(key);
      if (values === undefined || values.size === 0)
        return findMeant(key, [...this.#values.keys(), ...BUILT_IN_TAGS]) !== undefined;
      return !values.has(value) && findMeant(value, values) !== undefined;
    });
  }

  /** Says that nothing matched the filter, and which tags there were instead. */
  describeMiss(filter: TagFilter): string {
    const entries = Object.entries(filter);
    const miss = `no sample of this metric had the ${entries.length === 1 ? 'tag' : 'tags'} ${entries.map((tag) => tag.join(':')).join(', ')}`;
    const keys = [...this.#values.keys()];
    for (const [key, value] of entries) {
      const values = [...(this.#values.get(key) ?? [])];
      if (values.length === 0)
        return (
          miss + (didYouMean(key, [...keys, ...BUILT_IN_TAGS]) || (keys.length === 0 ? '' : `; the tags were ${keys.join(', ')}`))
        );
      if (!values.includes(value))
        return (
          miss +
          (didYouMean(value, values) || `; ${key} was ${values.join(', ')}${values.length === MAX_SEEN ? ' and others' : ''}`)
        );
    }
    return miss;
  }
}
