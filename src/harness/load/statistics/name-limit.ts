// Limits how many different names a load may have, because each name costs memory and a row in results.

import { cut } from '../../result/storage/text-limits.ts';

/** The name under which all names and codes beyond the limit are counted. */
export const OTHER = '(other)';

/**
 * Tells whether a threshold refers to an operation name or an error code. Such names and codes are always counted separately. The
 * limit on the number of names and codes does not apply to them.
 */
export interface Judged {
  readonly operation: (name: string) => boolean;
  readonly code: (code: string) => boolean;
}

export const NOTHING_JUDGED: Judged = { operation: () => false, code: () => false };

/** Maximum number of operation names of one load. The same limit applies to its step names. */
export const MAX_OPERATIONS = 2_000;

export class NameLimit {
  readonly #most: number;
  readonly #isJudged: (name: string) => boolean;
  readonly #loads = new Map<string, Set<string>>();

  constructor(most: number, isJudged: (name: string) => boolean) {
    this.#most = most;
    this.#isJudged = isJudged;
  }

  /**
   * Returns `name`, shortened if it is long, or OTHER if the load has reached its limit on names. A name always gets the same
   * result.
   */
  of(load: string, name: string): string {
    let names = this.#loads.get(load);
    if (names === undefined) this.#loads.set(load, (names = new Set<string>()));
    if (names.has(name) || this.#isJudged(name)) return name;
    const short = cut(name, 'name');
    if (names.size < this.#most) names.add(short);
    return names.has(short) ? short : OTHER;
  }
}
