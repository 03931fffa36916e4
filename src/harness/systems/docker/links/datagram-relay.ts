// Passes UDP on to a member, because its name leads to the link container for every protocol. No fault acts on datagrams.

import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import type { Address } from '../../../links/connection.ts';

/** Each sender needs a socket for the member's replies. Beyond this number, the one that was silent longest is closed. */
const MAX_SENDERS = 1_000;

export class DatagramRelay {
  upstream: Address;
  readonly #socket: Socket;
  readonly #senders = new Map<string, Socket>();

  constructor(listen: Address, upstream: Address) {
    this.upstream = upstream;
    this.#socket = socketFor(listen.host).on('message', (message, sender) => this.#forward(message, sender));
    this.#socket.bind(listen.port, listen.host);
  }

  close(): void {
    for (const socket of [this.#socket, ...this.#senders.values()]) socket.close();
  }

  #forward(message: Buffer, { address, port }: RemoteInfo): void {
    const key = `${address} ${port}`;
    const socket =
      this.#senders.get(key) ?? socketFor(this.upstream.host).on('message', (reply) => this.#socket.send(reply, port, address));
    this.#senders.delete(key);
    this.#senders.set(key, socket);
    for (const [oldest, idle] of this.#senders) {
      if (this.#senders.size <= MAX_SENDERS) break;
      this.#senders.delete(oldest);
      idle.close();
    }
    socket.send(message, this.upstream.port, this.upstream.host);
  }
}

/** Errors are ignored, because UDP may lose any datagram. */
function socketFor(host: string): Socket {
  return createSocket(isIPv6(host) ? 'udp6' : 'udp4').on('error', () => {});
}
