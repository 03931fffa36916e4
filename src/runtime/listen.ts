// Opens and closes the servers of node:net and node:http.

import type { Server as HttpServer } from 'node:http';
import type { AddressInfo, Server } from 'node:net';

/** Resolves with the server's port. @param port 0 picks a free one */
export function listen(server: Server, port = 0, host = '127.0.0.1'): Promise<number> {
  return new Promise((resolve, reject) => {
    // The error listener stays attached, so that a failed accept affects only one connection and does not end the process.
    server.on('error', reject).listen(port, host, () => resolve((server.address() as AddressInfo).port));
  });
}

/** The type of `listen`, and of its replacements. */
export type Listen = (server: Server, port: number, host: string) => Promise<number>;

/** Closes a server without waiting for its requests. */
export function closeNow(server: Pick<HttpServer, 'close' | 'closeAllConnections'>): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}
