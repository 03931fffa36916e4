// A port on this machine that leads into a pod through the API server. The pod needs no address.

import { createServer, type Socket } from 'node:net';
import { PortForward } from '@kubernetes/client-node';
import { listen } from '../../../../../runtime/listen.ts';
import type { ApiAccess } from './api-access.ts';

export interface PodTunnel extends Disposable {
  /** host:port on this machine. */
  readonly endpoint: string;
}

/**
 * Listens on a local port, and forwards its connections to a pod.
 * @param port the port in the pod, which may be bound to its loopback only
 * @param onRefusal receives the reason if the API server refuses to forward a connection
 */
export async function openTunnel(
  { config, namespace }: ApiAccess,
  pod: string,
  port: number,
  onRefusal: (reason: string) => void,
): Promise<PodTunnel> {
  const forward = new PortForward(config);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => sockets.delete(socket));
    forward.portForward(namespace, pod, [port], socket, null, socket).then(
      (way) => {
        // `portForward` returns a function instead of a WebSocket only if it is told to reconnect.
        if (typeof way === 'function') return;
        way.on('close', () => socket.destroy());
        socket.on('close', () => way.close());
        if (socket.destroyed) way.close();
      },
      // The argument is a WebSocket error event, or an Error.
      ({ message }: { readonly message: string }) => {
        const hint = message.endsWith(' 403') ? ': the user needs get and create on pods/portforward' : '';
        onRefusal(`cannot forward a port to ${pod} (${message})${hint}`);
        socket.destroy();
      },
    );
  });
  return {
    endpoint: `127.0.0.1:${await listen(server)}`,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
