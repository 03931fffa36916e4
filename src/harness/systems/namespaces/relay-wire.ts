// The protocol between the run and its relay. It uses Unix sockets, because a path in the file system is reachable from every
// network namespace. Each connection begins with a line of JSON.

import { openSync } from 'node:fs';
import type { Socket } from 'node:net';

export interface Outside {
  readonly host: string;
  readonly port: number;
}

export type RelayRequest = Outside &
  (
    | /** Listen at the address, and forward connections to the run's Unix socket `socket`, until this connection ends. */
      { readonly kind: 'listen'; readonly socket: string }
    /** Forward the rest of this connection to the address, over TCP. */
    | { readonly kind: 'tcp' }
    /** Send each further line, decoded from base64, to the address as a UDP datagram. */
    | { readonly kind: 'udp' }
  );

export type ListenAnswer = { readonly port: number } | { readonly code: string | undefined; readonly message: string };

export const RELAY_SOCKET = 'relay';

/** Returns a function that gives the path of a Unix socket in `folder`. The paths stay within the 107 bytes that Linux allows. */
export function socketsIn(folder: string): (name: string) => string {
  const file = openSync(folder, 'r');
  return (name) => `/proc/self/fd/${file}/${name}`;
}

export function writeLine(socket: Socket, message: RelayRequest | ListenAnswer): void {
  socket.write(`${JSON.stringify(message)}\n`);
}

/** Reads one line of JSON. Any bytes after it stay in the socket. */
export function readLine<Message>(socket: Socket): Promise<Message> {
  return new Promise<string>((resolve, reject) => {
    let bytes = Buffer.alloc(0);
    const onData = (more: Buffer): void => {
      bytes = Buffer.concat([bytes, more]);
      const end = bytes.indexOf('\n');
      if (end < 0) return;
      socket.pause().off('data', onData);
      if (end + 1 < bytes.length) socket.unshift(bytes.subarray(end + 1));
      resolve(bytes.toString('utf8', 0, end));
    };
    const onEnd = (): void =>
      reject(new Error("the relay process that connects the private network to this machine's network has exited"));
    socket.on('data', onData).on('error', onEnd).once('close', onEnd);
  }).then((line) => JSON.parse(line) as Message);
}

/** Passes bytes both ways. Both sockets must allow half-open connections. */
export function splice(one: Socket, other: Socket): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.on('error', () => to.destroy());
    from.pipe(to);
  }
}
