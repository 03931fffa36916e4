// A plain TCP proxy on loopback, so that the confirmations do not rest on Windtunnel's links.

import { connect, createServer, type Socket } from 'node:net';
import { systemClock } from '../../../src/runtime/clock.ts';
import { listen } from '../../../src/runtime/listen.ts';

interface Connection {
  readonly client: Socket;
  readonly server: Socket;
  isDead: boolean;
}

export class TcpProxy {
  /** Delay of each response. */
  delayMs = 0;
  /** Number of the next responses that are dropped, together with their connections. */
  responsesToLose = 0;
  readonly port: number;
  readonly #targetPort: number;
  readonly #connections = new Set<Connection>();
  readonly #listener = createServer({ noDelay: true }, (client) => this.#accept(client));
  #isSilent = false;

  constructor(port: number, targetPort: number) {
    this.port = port;
    this.#targetPort = targetPort;
  }

  async open(): Promise<void> {
    await listen(this.#listener, this.port);
  }

  /** Ends all connections, and refuses new ones. */
  close(): void {
    this.#listener.close();
    for (const { client } of this.#connections) client.destroy();
  }

  reset(): void {
    for (const { client } of this.#connections) client.resetAndDestroy();
  }

  /** Holds back all bytes, or passes them on again. */
  setSilent(isSilent: boolean): void {
    this.#isSilent = isSilent;
    for (const { client, server } of this.#connections)
      for (const socket of [client, server]) socket[isSilent ? 'pause' : 'resume']();
  }

  /** The connections that exist now stay open, but never pass another byte. */
  killConnections(): void {
    for (const connection of this.#connections) connection.isDead = true;
  }

  #accept(client: Socket): void {
    const server = connect({ port: this.#targetPort, host: '127.0.0.1', noDelay: true });
    const connection = { client, server, isDead: false };
    this.#connections.add(connection);
    client.on('data', (bytes) => connection.isDead || server.write(bytes));
    server.on('data', (bytes) => {
      if (connection.isDead) return;
      if (this.responsesToLose > 0) {
        this.responsesToLose--;
        client.destroy();
      } else if (this.delayMs > 0) systemClock.schedule(this.delayMs, () => client.write(bytes));
      else client.write(bytes);
    });
    client.on('close', () => {
      this.#connections.delete(connection);
      server.destroy();
    });
    server.on('close', () => connection.isDead || systemClock.schedule(this.delayMs, () => client.end()));
    for (const socket of [client, server]) {
      socket.on('error', () => {});
      if (this.#isSilent) socket.pause();
    }
  }
}
