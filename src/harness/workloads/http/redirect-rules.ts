// Where a redirect leads, as browsers see it (Fetch standard, "HTTP-redirect fetch").

import type { Exchange } from '../operation.ts';

export const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
export const MAX_REDIRECTS = 20;

export interface Redirect {
  readonly url: URL;
  /** Whether the next request is a GET without a body, whatever this one was. */
  readonly becomesGet: boolean;
}

/** Throws an Error if the location is no URL of HTTP. @param from URL of the request */
export function redirectOf(method: string, from: string, status: number, location: string): Redirect {
  // Servers write UTF-8, and headers are read as Latin-1.
  const encoded = location.replaceAll(/[\u0080-\u00ff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  const url = URL.parse(encoded, from);
  if (url === null || !/^https?:$/.test(url.protocol)) throw new Error('a redirect leads to no http or https URL');
  return { url, becomesGet: status === 303 ? method !== 'HEAD' : status <= 302 && method === 'POST' };
}

const SUMMED = ['waitMs', 'connectMs', 'tlsMs', 'bytesSent', 'bytesReceived', 'resent'] as const;

/** The request is the first one. The status and the times of the answer are those of the last. */
export function sumOf(before: Exchange | undefined, last: Exchange): Exchange {
  if (before === undefined) return last;
  const sums = SUMMED.flatMap((name) => (before[name] === undefined ? [] : [[name, before[name] + (last[name] ?? 0)] as const]));
  return { ...last, ...Object.fromEntries(sums), line: before.line };
}
