// Sends the requests of one route to a made-up URL beside it, with the user's cookies and headers. The response shows what the
// server does with a path that it does not know.

import type { Route } from '../../result/parts/routes.ts';
import { mayNameOperation } from '../../result/routes/find-operation.ts';
import { identifyRoute } from '../../result/routes/identify-route.ts';
import { listSlugPatterns } from '../../result/routes/slugs.ts';
import type { WatchedRequest } from '../response-watcher.ts';

/** A route, as the statistics know it. */
export interface DecoyTarget {
  readonly load: string;
  readonly operation: string;
}

type Request = Pick<WatchedRequest, 'method' | 'origin' | 'path'>;

const MAX_ROUTES = 10_000;

export class Decoys {
  target: DecoyTarget | undefined;
  /** The latest request of each route. A name that the user has chosen does not tell its URL. */
  readonly #examples = new Map<string, Request>();
  #current: Request | undefined;

  /** Returns the made-up path and query, if the request belongs to the target. */
  divert({ method, origin, path }: Request): string | undefined {
    // A redirect is followed as it is.
    if (this.#current !== undefined) return undefined;
    this.#current = { method, origin, path };
    if (this.target === undefined) return undefined;
    const example = this.#examples.get(keyOf(this.target));
    const wanted = example === undefined ? this.target.operation : identify(example).name;
    const route = identify(this.#current);
    const matching = [route, ...listSlugPatterns(route)].find(({ name }) => name === wanted);
    return matching && makeUpPath(new URL(origin + path), matching);
  }

  endRequest(route: DecoyTarget): void {
    if (this.#current !== undefined && this.#examples.size < MAX_ROUTES) this.#examples.set(keyOf(route), this.#current);
    this.#current = undefined;
  }
}

function keyOf({ load, operation }: DecoyTarget): string {
  return `${load}\n${operation}`;
}

function identify({ method, origin, path }: Request): Route {
  return identifyRoute(method, new URL(origin + path));
}

/** Changes the words of the query that choose the page, or else the last word of the path. */
function makeUpPath({ pathname, search, searchParams }: URL, route: Route): string {
  if (route.operation !== undefined) {
    const fields = [...searchParams].map(([key, value]): [string, string] => [
      key,
      mayNameOperation(key, value) ? garble(value) : value,
    ]);
    return `${pathname}?${new URLSearchParams(fields).toString()}`;
  }
  const last = route.path.split('/').findLastIndex((each) => /^[a-z_]/i.test(each));
  const segments = pathname.split('/').map((each, at) => (at === last ? garble(each) : each));
  return segments.join('/') + search;
}

/** Keeps the length, because a page may quote its path, and a file's extension, by which a server may choose a handler. */
function garble(word: string): string {
  return word.replace(/[a-z]+/i, (letters) => 'q'.padEnd(letters.length, 'zx'));
}
