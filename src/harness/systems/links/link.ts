import { createServer, type Server, type Socket } from 'node:net';
import { listen } from '../../../runtime/listen.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { type Address, Connection, resetSocket, type Route } from './connection.ts';

export interface LinkOptions {
  readonly listen: Address;
  /**
   * Handles an accepted connection. It must either call `carry` with the connection's route, at once or later, or close the
   * connection.
   */
  readonly accept: (dialler: Socket, carry: (route: Route) => void) => void;
  readonly clock: Clock;
  readonly forProbe: boolean;
}

/** A link: a user-space TCP proxy that listens on an address, and forwards each connection along its route. */
export class Link {
  readonly #options: LinkOptions;
  readonly #server: Server;
  /** Accepted connections whose destination is not known yet, as during a SOCKS handshake. */
  readonly #waiting = new Set<Socket>();
  readonly #connections = new Set<Connection>();

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (socket) => this.#accept(socket));
  }

  /** Resolves with the port. Rejects with the operating system's error. */
  listen(): Promise<number> {
    const { host, port } = this.#options.listen;
    return listen(this.#server, port, host);
  }

  close(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
    });
    for (const dialler of this.#waiting) dialler.destroy();
    for (const connection of this.#connections) connection.cut();
    return closed;
  }

  #accept(dialler: Socket): void {
    this.#waiting.add(dialler);
    // Ignore errors while the socket waits for its route, because a 'close' event follows.
    const onError = () => {};
    const onClose = () => this.#waiting.delete(dialler);
    dialler.on('error', onError).on('close', onClose);
    this.#options.accept(dialler, (route) => {
      this.#waiting.delete(dialler);
      dialler.off('close', onClose);
      this.#carry(dialler, route);
      dialler.off('error', onError);
    });
  }

  #carry(dialler: Socket, { upstream, forward, backward }: Route): void {
    const { clock, forProbe } = this.#options;
    const ways = [forward, backward];
    if (ways.some(({ state }) => state.rule.block === 'cut')) {
      for (const { counters } of ways) {
        counters.connectionsTotal++;
        counters.connectionsRefused++;
      }
      dialler.on('error', () => {});
      resetSocket(dialler);
      return;
    }
    const onClosed = (connection: Connection) => this.#connections.delete(connection);
    this.#connections.add(new Connection({ dialler, upstream, forward, backward, clock, forProbe, onClosed }));
  }
}
