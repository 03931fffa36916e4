// Counts the redirects that a load's requests followed, and where they ended.

import type { NetworkResult } from '../../../result/schema.ts';
import type { Redirected } from '../../../workloads/operation.ts';
import { OTHER } from '../name-limit.ts';

const MAX_PLACES = 20;

export class RedirectCounts {
  readonly #endings = new Map<string, number>();
  readonly #logins = new Set<string>();
  #requests = 0;
  #followed = 0;

  /** Counts one request. */
  add(redirected: Redirected | undefined): void {
    this.#requests++;
    if (redirected === undefined) return;
    const { count, place, isLogin, areCounted } = redirected;
    if (areCounted) this.#requests -= count;
    this.#followed += count;
    if (place === undefined) return;
    const key = this.#endings.has(place) || this.#endings.size < MAX_PLACES ? place : OTHER;
    this.#endings.set(key, (this.#endings.get(key) ?? 0) + 1);
    if (isLogin && key !== OTHER) this.#logins.add(key);
  }

  result(): Pick<NetworkResult, 'redirects'> {
    if (this.#followed === 0) return {};
    const endings = [...this.#endings]
      .map(([place, count]) => ({ place, count, ...(this.#logins.has(place) && { isLogin: true as const }) }))
      .sort((a, b) => b.count - a.count);
    return { redirects: { followed: this.#followed, requests: this.#requests, endings } };
  }
}
