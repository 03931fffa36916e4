// Finds the routes that hang because a server outside the run is blocked, as they do if their client keeps reconnecting. Waiting for
// such a route in every round would use up the time of the pass, and let the pools of other routes close their idle connections.

import type { WatchedRequest } from '../response-watcher.ts';
import { withoutIds } from '../../result/routes/identify-route.ts';

type Route = Pick<WatchedRequest, 'method' | 'origin' | 'path'>;

const MAX_ROUTES = 10_000;

export class HangingRoutes {
  /** The addresses that were blocked during the latest request. */
  readonly #blocked = new Set<string>();
  /** The servers for which each route waited at its first request. A route that responded then has none. */
  readonly #awaited = new Map<string, readonly string[]>();

  noteBlocked(address: string): void {
    this.#blocked.add(address);
  }

  /** Returns the blocked servers for which this request would wait. */
  beginRequest(route: Route): readonly string[] {
    this.#blocked.clear();
    return this.#awaited.get(keyOf(route)) ?? [];
  }

  endRequest(route: Route, hasTimedOut: boolean): void {
    const key = keyOf(route);
    if (!this.#awaited.has(key) && this.#awaited.size < MAX_ROUTES) this.#awaited.set(key, hasTimedOut ? [...this.#blocked] : []);
  }
}

function keyOf({ method, origin, path }: Route): string {
  return `${method} ${origin}${withoutIds(path.replace(/\?.*/s, ''))}`;
}
