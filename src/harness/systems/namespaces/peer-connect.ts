// Lets a process connect in the network namespace of another, which passes the connected socket back.

import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';
import type { ListeningPeer } from './peer-listen.ts';

export type ConnectTarget = Pick<TcpNetConnectOpts, 'host' | 'port' | 'localAddress'>;

type ConnectMessage =
  | { readonly type: 'connect'; readonly connection: number; readonly target: ConnectTarget }
  | { readonly type: 'connected'; readonly connection: number };

/** Resolves with a socket that has read nothing yet. Its later errors only close it. */
export function connectPaused(target: ConnectTarget): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket: Socket = connect({ ...target, noDelay: true, allowHalfOpen: true }, () => resolve(socket));
    socket.pause().on('error', reject);
  });
}

export function connectForPeer(peer: ListeningPeer): void {
  peer.on('message', (message: ConnectMessage) => {
    if (message.type !== 'connect') return;
    const response = { type: 'connected', connection: message.connection };
    connectPaused(message.target).then(
      (socket) => peer.send(response, socket),
      () => peer.send(response),
    );
  });
}

export function connectThroughPeer(peer: ListeningPeer): typeof connectPaused {
  const pending = new Map<number, (socket: Socket | undefined) => void>();
  let lastConnection = 0;
  peer.on('message', ({ connection }: ConnectMessage, socket: Socket | undefined) => pending.get(connection)?.(socket));
  return async (target) => {
    const connection = ++lastConnection;
    const socket = await new Promise<Socket | undefined>((resolve) => {
      pending.set(connection, resolve);
      peer.send({ type: 'connect', connection, target }, (error) => error && resolve(undefined));
    });
    pending.delete(connection);
    if (socket === undefined) throw new Error(`the port ${target.port} has refused the connection`);
    socket.allowHalfOpen = true;
    return socket.on('error', () => {});
  };
}
