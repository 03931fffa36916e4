// A fault's effect on single requests, and the routes that select them.

export interface ErrorResponse {
  readonly status: number;
  /** The number of the status that a gRPC call gets instead. */
  readonly grpcStatus: number;
  readonly retryAfterMs?: number | undefined;
}

export type RequestEffect =
  /** The link responds, and the member never sees the request. */
  | ({ readonly action: 'answer' } & ErrorResponse)
  /** The link drops the member's response. `mode` says what the caller sees. */
  | { readonly action: 'lose'; readonly mode: 'reset' | 'timeout' };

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
