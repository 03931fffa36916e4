// Fetches one exposition over HTTP.

import { unescape } from 'node:querystring';
import { ExpositionError, type Family, parseExposition } from './exposition.ts';

const ACCEPT = 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5';
/** Maximum size of a response, after decompression. */
const LARGEST_ANSWER_BYTES = 8 << 20;
const NEWLINE = 0x0a;

export type Getter = (headers: Readonly<Record<string, string>>, signal: AbortSignal) => Promise<Response>;

/**
 * Fetches and parses a server's metrics. Rejects with the reason if the server does not respond with metrics.
 * @param endpoint host:port of an HTTP server
 * @param place a path, or a whole URL, which replaces `endpoint`
 * @param get sends the request instead of `fetch`
 */
export async function readMetrics(
  endpoint: string,
  signal: AbortSignal,
  place = '/metrics',
  get?: Getter,
): Promise<readonly Family[]> {
  const url = metricsUrl(endpoint, place);
  const [path, user] = [url.pathname, `${unescape(url.username)}:${unescape(url.password)}`];
  const login = user === ':' ? {} : { authorization: `Basic ${Buffer.from(user).toString('base64')}` };
  const headers = { accept: ACCEPT, ...login };
  // Pass the URL without its credentials, because `fetch` rejects a URL with a password.
  const response = await (get?.(headers, signal) ?? fetch(url.origin + path + url.search, { headers, signal }));
  if (!response.ok) {
    await response.body?.cancel();
    throw new Error(`${path} responded with HTTP ${response.status}`);
  }
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    bytes += chunk.length;
    if (bytes > LARGEST_ANSWER_BYTES)
      throw new ExpositionError(
        `${path} is larger than ${LARGEST_ANSWER_BYTES >> 20} MiB, which is the limit for one scrape. Expose fewer series`,
      );
    chunks.push(chunk);
  }
  return parseExposition(linesOf(Buffer.concat(chunks)));
}

export function metricsUrl(endpoint: string, place = '/metrics'): URL {
  return new URL(place.startsWith('/') ? `http://${endpoint}${place}` : place);
}

/** Decodes each line separately. In V8, a substring of one large string would keep the whole string in memory. */
function* linesOf(bytes: Buffer): Generator<string> {
  for (let start = 0; start < bytes.length; start++) {
    if (bytes[start] === NEWLINE) continue;
    const newline = bytes.indexOf(NEWLINE, start);
    const end = newline === -1 ? bytes.length : newline;
    yield bytes.toString('utf8', start, end);
    start = end;
  }
}
