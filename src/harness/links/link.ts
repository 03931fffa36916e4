import { connect, createServer, isIP, type Server, type Socket } from 'node:net';
import { type Listen, listen } from '../../runtime/listen.ts';
import type { Clock } from '../../runtime/clock.ts';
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
  /** Listens in another network namespace than the one in which the link connects. */
  readonly listenElsewhere?: Listen | undefined;
}

/** A link: a user-space TCP proxy that listens on an address, and forwards each connection along its route. */
export class Link {
  readonly #options: LinkOptions;
  /** Undefined while the link refuses connections. */
  #server: Server | undefined;
  #port: number;
  /** Keeps the port while the link does not listen. */
  #placeholder: Socket | undefined;
  #lastChange: Promise<void> = Promise.resolve();
  #isClosed = false;
  /** Accepted connections whose destination is not known yet, as during a SOCKS handshake. */
  readonly #waiting = new Set<Socket>();
  readonly #connections = new Set<Connection>();

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#port = options.listen.port;
  }

  /** Resolves with the port. Rejects with the operating system's error. */
  async listen(): Promise<number> {
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (socket) => this.#accept(socket));
    this.#port = await (this.#options.listenElsewhere ?? listen)(server, this.#port, this.#options.listen.host);
    this.#server = server;
    return this.#port;
  }

  /** Stops or resumes listening. Open connections stay. Rejects if another program has taken the port. */
  setRefusing(isRefusing: boolean): Promise<void> {
    return (this.#lastChange = this.#lastChange.then(async () => {
      if (this.#isClosed || isRefusing === (this.#server === undefined)) return;
      if (isRefusing) return this.#stopListening();
      await this.listen();
      // Reset it, because the state TIME_WAIT would keep the next placeholder from connecting.
      if (this.#placeholder?.destroyed === false) this.#placeholder.resetAndDestroy();
    }));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const dialler of this.#waiting) dialler.destroy();
    for (const connection of this.#connections) connection.cut();
    await this.#lastChange.catch(() => {});
    this.#placeholder?.destroy();
    const server = this.#server;
    if (server !== undefined) await new Promise((resolve) => server.close(resolve));
  }

  /**
   * The kernel could give the free port to another socket. Node cannot bind a socket without using it, so a socket that is
   * connected to itself keeps the port. A system that forbids such a connection leaves the port free.
   */
  async #stopListening(): Promise<void> {
    this.#server?.close();
    this.#server = undefined;
    const [{ host }, port] = [this.#options.listen, this.#port];
    if (isIP(host) === 0 || this.#options.listenElsewhere !== undefined) return;
    const socket = (this.#placeholder = connect({ host, port, localAddress: host, localPort: port }).unref());
    await new Promise((resolve) => socket.on('error', resolve).once('connect', resolve));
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

  #carry(dialler: Socket, route: Route): void {
    const { clock, forProbe } = this.#options;
    const ways = [route.forward, route.backward];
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
    this.#connections.add(new Connection({ ...route, dialler, clock, forProbe, onClosed }));
  }
}
