// Keeps the last request without a body for each URL and user, so that it is validated and serialized only once.

import type { Outgoing } from '../http/outgoing.ts';

type Headers = Readonly<Record<string, string>>;

interface Entry {
  readonly outgoing: Outgoing;
  readonly headers: Headers;
}

/** Limit on the entries of single users, which take about a kilobyte each. Further users share one entry for each URL. */
export const MAX_USER_ENTRIES = 2_000;

export class RequestCache {
  readonly #shared = new WeakMap<URL, Entry>();
  /** Entries of the users whose headers differ from those of others, such as by a session cookie. */
  readonly #byUser = new WeakMap<object, WeakMap<URL, Entry>>();
  #userEntries = 0;

  /** Returns a kept request that equals the described one. */
  find(user: object, method: string, url: URL, headers: Headers, expectStatus: Outgoing['expectStatus']): Outgoing | undefined {
    const entry = this.#byUser.get(user)?.get(url) ?? this.#shared.get(url);
    if (entry?.outgoing.method !== method || entry.outgoing.expectStatus !== expectStatus) return undefined;
    return areEqual(entry.headers, headers) ? entry.outgoing : undefined;
  }

  keep(user: object, url: URL, headers: Headers, outgoing: Outgoing): void {
    this.#chooseEntries(user, url).set(url, { outgoing, headers });
  }

  #chooseEntries(user: object, url: URL): WeakMap<URL, Entry> {
    let own = this.#byUser.get(user);
    if (own?.has(url) === true) return own;
    if (!this.#shared.has(url) || this.#userEntries === MAX_USER_ENTRIES) return this.#shared;
    if (own === undefined) this.#byUser.set(user, (own = new WeakMap()));
    this.#userEntries++;
    return own;
  }
}

function areEqual(one: Headers, other: Headers): boolean {
  for (const name in one) if (one[name] !== other[name]) return false;
  for (const name in other) if (!Object.hasOwn(one, name)) return false;
  return true;
}
