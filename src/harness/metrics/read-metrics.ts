// Fetches one exposition over HTTP.

import { ExpositionError, type Family, parseExposition } from './exposition.ts';

const ACCEPT = 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5';
/** Applies after decompression. */
const LARGEST_ANSWER_BYTES = 8 << 20;
const NEWLINE = 0x0a;

/**
 * Rejects with the reason if the server does not answer with metrics.
 * @param endpoint host:port of an HTTP server
 */
export async function readMetrics(endpoint: string, signal: AbortSignal, path = '/metrics'): Promise<readonly Family[]> {
  const response = await fetch(`http://${endpoint}${path}`, { headers: { accept: ACCEPT }, signal });
  if (!response.ok) {
    await response.body?.cancel();
    throw new Error(`${path} answered HTTP ${response.status}`);
  }
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    bytes += chunk.length;
    if (bytes > LARGEST_ANSWER_BYTES) throw new ExpositionError(`${path} is larger than ${LARGEST_ANSWER_BYTES >> 20} MiB`);
    chunks.push(chunk);
  }
  return parseExposition(linesOf(Buffer.concat(chunks)));
}

/** Decodes each line by itself. A name that is cut from one large string keeps all of it alive. */
function* linesOf(bytes: Buffer): Generator<string> {
  for (let start = 0; start < bytes.length; start++) {
    if (bytes[start] === NEWLINE) continue;
    const newline = bytes.indexOf(NEWLINE, start);
    const end = newline === -1 ? bytes.length : newline;
    yield bytes.toString('utf8', start, end);
    start = end;
  }
}
