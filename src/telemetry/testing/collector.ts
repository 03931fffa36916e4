// A trace collector that keeps all requests.

import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

export interface Collector {
  /** 'http://127.0.0.1:PORT'. */
  readonly origin: string;
  /** Bodies of all requests so far. */
  readonly bodies: readonly Buffer[];
  /** Content types of all requests so far. */
  readonly types: readonly (string | undefined)[];
  readonly headers: readonly IncomingHttpHeaders[];
}

/**
 * Listens on loopback until the test ends.
 * @param status of all answers, or a function of the number of earlier requests
 * @param answer default: an empty body
 */
export async function openCollector(
  status: number | ((before: number) => number),
  answer?: { readonly type: string; readonly body: string | Uint8Array },
): Promise<Collector> {
  const bodies: Buffer[] = [];
  const types: (string | undefined)[] = [];
  const headers: IncomingHttpHeaders[] = [];
  const server = createServer((request, response) => {
    const parts: Buffer[] = [];
    request.on('data', (part: Buffer) => parts.push(part));
    request.on('end', () => {
      bodies.push(Buffer.concat(parts));
      headers.push(request.headers);
      types.push(request.headers['content-type']);
      response
        .writeHead(typeof status === 'number' ? status : status(bodies.length - 1), answer && { 'content-type': answer.type })
        .end(answer?.body);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return { bodies, types, headers, origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}
