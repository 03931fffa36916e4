// A server on loopback that misbehaves on one route as it is told, and counts what it did. Its counts
// are the oracle for the verdict.

import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';

export type Route = 'common' | 'rare';

export interface Misbehaviour {
  readonly route: Route;
  /** `wrong` is a successful response with a wrong body. `drop` closes a WebSocket. */
  readonly how: 'status' | 'reset' | 'half-a-body' | 'no-event' | 'half-an-event' | 'wrong' | 'drop';
  /** Misbehaves on one in so many requests of the route. */
  readonly every: number;
  /** Behaves until the scenario's fault has begun. */
  readonly afterFault?: boolean;
}

export interface Counts {
  served: number;
  /** Responses that were no success. */
  failed: number;
  wrong: number;
}

export interface MisbehavingServer extends AsyncDisposable {
  readonly address: string;
  readonly counts: Readonly<Record<Route, Counts>>;
  /** Requests that the misbehaving route served before the fault began. */
  readonly servedBeforeFault: () => number;
  readonly connections: { opened: number; dropped: number };
}

export async function misbehavingServer(misbehaviour: Misbehaviour | undefined): Promise<MisbehavingServer> {
  const counts = { common: { served: 0, failed: 0, wrong: 0 }, rare: { served: 0, failed: 0, wrong: 0 } };
  const connections = { opened: 0, dropped: 0 };
  let servedBeforeFault: number | undefined;
  const serve = (route: Route): Misbehaviour['how'] | undefined => {
    const number = ++counts[route].served;
    if (misbehaviour?.route !== route || number % misbehaviour.every !== 0) return undefined;
    if (misbehaviour.afterFault === true && servedBeforeFault === undefined) return undefined;
    counts[route][misbehaviour.how === 'wrong' ? 'wrong' : 'failed']++;
    return misbehaviour.how;
  };
  const server = createServer(({ url = '' }, response) => {
    const [, route, kind] = url.split('/');
    if (route === 'common' || route === 'rare') return respond(response, serve(route), kind === 'events');
    if (route === 'fault') servedBeforeFault = counts[misbehaviour?.route ?? 'common'].served;
    response.end();
  });
  const sockets = new WebSocketServer({ server }).on('connection', (socket: WebSocket) => {
    connections.opened++;
    socket.on('message', (message) => {
      if (serve('common') === undefined) return socket.send(message);
      connections.dropped++;
      socket.terminate();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    counts,
    connections,
    servedBeforeFault: () => servedBeforeFault ?? 0,
    async [Symbol.asyncDispose](): Promise<void> {
      for (const socket of sockets.clients) socket.terminate();
      server.closeAllConnections();
      await once(server.close(), 'close');
    },
  };
}

function respond(response: ServerResponse, how: Misbehaviour['how'] | undefined, isStream: boolean): void {
  const json = JSON.stringify({ isRight: how !== 'wrong' });
  if (isStream) response.setHeader('content-type', 'text/event-stream');
  if (how === 'status') response.writeHead(500).end();
  // Without the headers, a client may take the end of a kept connection for an idle close, and send again.
  else if (how === 'reset') response.write('{', () => response.socket?.resetAndDestroy());
  else if (how === 'half-a-body') response.writeHead(200, { 'content-length': 100 }).write('{', () => response.destroy());
  else if (how === 'no-event') response.end();
  else if (how === 'half-an-event') response.end(`data: ${json}\n\ndata: {"isR`);
  else response.end(isStream ? `data: ${json}\n\n` : json);
}
