// Lets two processes in different network namespaces listen in each other's. A socket keeps its namespace when it is passed on, so a
// link can accept in one network and connect in the other, without a relay between them.

import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { errorMessage } from '../../../runtime/error-message.ts';
import { type Listen, listen } from '../../../runtime/listen.ts';
import type { Program } from '../../../runtime/program.ts';

type PeerMessage =
  | { readonly type: 'listen'; readonly id: number; readonly host: string; readonly port: number }
  | { readonly type: 'response'; readonly id: number; readonly error?: string };

/** One end of an IPC channel. */
export type ListeningPeer = Pick<Program['child'], 'send' | 'on'>;

/** Serves the peer's requests, and returns a function that listens in the peer's network. */
export function listenThroughPeer(peer: ListeningPeer): Listen {
  const pending = new Map<number, PromiseWithResolvers<Server>>();
  let lastId = 0;
  peer.on('message', (message: PeerMessage, received: Server | undefined) => {
    const { id } = message;
    if (message.type === 'listen') {
      const server = createServer((early) => early.destroy());
      listen(server, message.port, message.host).then(
        () => peer.send({ type: 'response', id }, server, () => server.close()),
        (error: unknown) => peer.send({ type: 'response', id, error: errorMessage(error) }),
      );
    } else if (received === undefined) pending.get(id)?.reject(new Error(message.error));
    else pending.get(id)?.resolve(received);
  });
  return async (server, port, host) => {
    const [id, response] = [++lastId, Promise.withResolvers<Server>()];
    pending.set(id, response);
    peer.send({ type: 'listen', id, host, port });
    const received = await response.promise.finally(() => pending.delete(id));
    // A failed accept must not end the process.
    await once(server.on('error', () => {}).listen(received), 'listening');
    return (server.address() as AddressInfo).port;
  };
}
