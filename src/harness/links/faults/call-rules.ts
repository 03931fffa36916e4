// The rules of faults on statements and requests, and the routes that select requests.

import type { RequestEffect } from '../protocols/interceptor.ts';

export type StatementRule =
  /** Writes fail on the connections that were open when the rule was applied. */
  | { readonly action: 'read-only' }
  /** Statements that name the table wait until `durationMs` after the rule was applied. The server waits, so it must know the time. */
  | { readonly action: 'lock'; readonly table: string; readonly durationMs: number };

export interface RequestRule {
  /** At least one effect. They take turns, from the first request that the rule acts on. */
  readonly effects: readonly RequestEffect[];
  readonly turnMs: number;
  /** Share of the selected requests that the rule acts on, 0 < share <= 1. */
  readonly share: number;
  /** Routes in the form of `ROUTE_PATTERN`. Default: all requests. */
  readonly routes?: readonly string[] | undefined;
}

/** A method, a path, or both. In a path, `*` stands for any text, and `{id}` for one segment. */
export const ROUTE_PATTERN = /^(?:([A-Z]+)(?: (?=\/)|$))?(\/[^\s?#]*)?$/;

/** @param path without the query */
export function matchesRoute(route: string, method: string, path: string): boolean {
  const [, wantedMethod = method, wantedPath = '*'] = ROUTE_PATTERN.exec(route) ?? [];
  const source = wantedPath.replaceAll(/\{\w*\}|\*+|[^\w/]/g, (part) =>
    part.startsWith('*') ? '.*' : part.length > 1 ? '[^/]+' : `\\${part}`,
  );
  return wantedMethod === method && new RegExp(`^${source}$`).test(path);
}
