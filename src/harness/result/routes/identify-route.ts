// Makes the route of a request from its method, URL and body alone, so that every generator and every commit gets the same one.

import { shownUrl } from '../../../runtime/hidden-values.ts';
import { hidePathTokens } from '../../../runtime/path-tokens.ts';
import { findQueryWords } from '../../../runtime/query-words.ts';
import { LONG_SEGMENT, maskPathValues } from '../../../telemetry/path-values.ts';
import { type LoadRoute, printRoute, type Route } from '../parts/routes.ts';
import { findOperation, type RequestUrl } from './find-operation.ts';

/** @param body text, bytes, or the value of a JSON body */
export function identifyRoute(method: string, url: RequestUrl, body?: unknown): Route {
  return makeRoute(method, url.pathname, findOperation(url, body));
}

export function makeRoute(method: string, pathname: string, operation: string | undefined): Route {
  const path = withoutIds(pathname);
  const name = printRoute({ method, path, operation });
  return operation === undefined ? { name, method, path } : { name, method, path, operation };
}

/** Names the opening of a WebSocket, such as 'WS /rooms/:id'. Every long segment counts as an id. */
export function nameWebSocket({ pathname }: RequestUrl): string {
  const segments = withoutIds(pathname).split('/');
  return `WS ${segments.map((segment) => (segment.length >= LONG_SEGMENT ? ':id' : segment)).join('/')}`;
}

/** Replaces the ids in a path, as in '/items/:id'. */
export function withoutIds(path: string): string {
  return maskPathValues(path, 'certain', ':id');
}

type Loads = Readonly<Record<string, { readonly workload?: Readonly<Record<string, unknown>> } | null>>;

/**
 * Returns the route of each load that always sends the same HTTP request. Nothing varies in such a URL, so its name keeps the ids
 * that cannot be tokens, and the query too unless an operation stands for it.
 * @param loads the loads of a scenario, or of a stored configuration
 */
export function listFixedRoutes(loads: unknown): LoadRoute[] {
  const requests = Object.entries((loads ?? {}) as Loads).flatMap(([load, options]) => {
    const { method, url, body, isMade } = options?.workload ?? {};
    if (isMade === true || typeof method !== 'string' || typeof url !== 'string') return [];
    const [, origin = '', path, search = ''] = /^(\w+:\/\/[^/?#]*)?([^?#]*)(\?[^#]*)?/.exec(hidePathTokens(url)) ?? [];
    return { load, method, url, origin, search, path: path || '/', body: decodeBody(body) };
  });
  const hasOneOrigin = new Set(requests.map(({ origin }) => origin)).size === 1;
  const showWords = findQueryWords(requests.map(({ url }) => url));
  return requests.map(({ load, method, url, origin, path, search, body }): LoadRoute => {
    const operation = findOperation({ pathname: path, search }, body);
    const parts = { method, path, ...(operation !== undefined && { operation }) };
    const shown = showWords(shownUrl(`${hasOneOrigin ? '' : origin}${path}${operation === undefined ? search : ''}`), url);
    return { load, ...parts, name: printRoute({ ...parts, path: shown }), isFixed: true };
  });
}

function decodeBody(body: unknown): unknown {
  const { base64 } = (body ?? {}) as { readonly base64?: unknown };
  return typeof base64 === 'string' ? Buffer.from(base64, 'base64') : body;
}
