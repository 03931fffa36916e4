// Matches users' tags against those that thresholds select. Only the numbers of the matching filters leave a generator, so memory
// depends on the thresholds, and not on how many different tags there are.

import { peek } from '../../../../runtime/peek.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { Tags } from '../../../workloads/tags.ts';

/** The user's tags of one threshold. All of them must match. */
export type TagFilter = Readonly<Record<string, string>>;

/** The different filters of a scenario's thresholds. Every thread numbers them alike. */
export class TagFilters {
  readonly #numbers = new Map<string, number>();
  readonly #filters: (readonly (readonly [key: string, value: string])[])[] = [];
  readonly #loads: ValidScenario['loads'];
  readonly #ofLoads: ReadonlyMap<string, readonly number[]>;

  constructor({ thresholds, loads }: Pick<ValidScenario, 'thresholds' | 'loads'>) {
    for (const { selector } of thresholds) {
      const filter = selector.tags.userTags;
      if (filter !== undefined && !this.#numbers.has(keyOf(filter)))
        this.#numbers.set(keyOf(filter), this.#filters.push(Object.entries(filter)) - 1);
    }
    this.#loads = loads;
    this.#ofLoads = new Map(Object.keys(loads).map((load) => [load, this.match(load, {})]));
  }

  get size(): number {
    return this.#filters.length;
  }

  numberOf(filter: TagFilter): number | undefined {
    return this.#numbers.get(keyOf(filter));
  }

  /** Whether any filter has this key. */
  hasKey(key: string): boolean {
    return this.#filters.some((filter) => filter.some(([each]) => each === key));
  }

  /** Returns the numbers of the filters that select something with these tags. They take precedence over the load's tags. */
  match(load: string, tags: Tags): number[] {
    const ofLoad = this.#loads[load]?.userTags;
    const has = ([key, wanted]: readonly [string, string]): boolean => {
      const value = (peek(tags, key) as Tags[string]) ?? ofLoad?.[key];
      return value !== undefined && String(value) === wanted;
    };
    const numbers: number[] = [];
    for (const [number, filter] of this.#filters.entries()) if (filter.every(has)) numbers.push(number);
    return numbers;
  }

  /** Returns the numbers of the filters that select a whole load. */
  ofLoad(load: string): readonly number[] {
    return this.#ofLoads.get(load) ?? [];
  }

  /** The tags of all loads. */
  get loadTags(): Tags[] {
    return Object.values(this.#loads).map(({ userTags = {} }) => userTags);
  }
}

function keyOf(filter: TagFilter): string {
  return JSON.stringify(Object.entries(filter).sort(([a], [b]) => (a < b ? -1 : 1)));
}
