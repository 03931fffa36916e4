// Reads how many streams an HTTP/2 server allows. undici obeys that limit, but has no API that reports it.

import type { ClientHttp2Session } from 'node:http2';
import { createRequire } from 'node:module';

const { kHTTP2Session } = createRequire(import.meta.url)('undici/lib/core/symbols.js') as { kHTTP2Session: symbol };

/** Calls `listener` for every SETTINGS frame of the current session. Call it again whenever the undici client has connected. */
export function watchStreamLimit(client: object, listener: (streams: number) => void): void {
  const session = (client as Record<symbol, ClientHttp2Session | null | undefined>)[kHTTP2Session];
  session?.on('remoteSettings', ({ maxConcurrentStreams = Infinity }) => listener(maxConcurrentStreams));
}
