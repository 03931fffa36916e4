// Gives the requests of one generator their routes, from a cache, because a load sends the same few again and again.

import type { Route } from '../../result/parts/routes.ts';
import { findOperation, findOperationName, type RequestUrl } from '../../result/routes/find-operation.ts';
import { makeRoute } from '../../result/routes/identify-route.ts';
import { nameIn } from '../tags.ts';
import type { RequestOptions } from './inputs.ts';

const MAX_CACHED = 1_000;

export class RequestRoutes {
  readonly #cache = new Map<string, Route>();

  /** Like `identifyRoute`. */
  identify(method: string, url: RequestUrl, body?: unknown): Route {
    return this.#make(method, url.pathname, findOperation(url, body));
  }

  /** Returns the route of a flow's request. Undefined if the user has named the request. */
  identifyInFlow(method: string, url: URL, options: RequestOptions): Route | undefined {
    if (nameIn(options) !== undefined) return undefined;
    const { json, body, graphql } = options;
    // With the option `graphql`, any name counts as an operation.
    const declared = graphql === true ? findOperationName(json ?? Object.fromEntries(url.searchParams)) : undefined;
    return this.#make(method, url.pathname, declared ?? findOperation(url, json ?? body));
  }

  #make(method: string, path: string, operation: string | undefined): Route {
    const key = operation === undefined ? path : `${path} ${operation}`;
    const cached = this.#cache.get(key);
    if (cached?.method === method) return cached;
    if (this.#cache.size === MAX_CACHED) this.#cache.clear();
    const route = makeRoute(method, path, operation);
    this.#cache.set(key, route);
    return route;
  }
}
