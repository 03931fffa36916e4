// The two networks in which a test suite can run have this interface: a private one, and that of the machine.

import { createServer, type Server, type Socket } from 'node:net';
import type { Lineage } from './process-roles.ts';

export interface SuiteNetwork extends AsyncDisposable {
  /** Resolves with the port. */
  listen(host: string, port: number, accept: (client: Socket) => void): Promise<number>;
  /** @param port the port to which the client has connected */
  findCaller(client: Socket, port: number): Lineage;
  /** Returns the processes of the application. */
  listServers(): number[];
  /** Leads the requests to the application through the proxy. @param port that of a started application @throws LaunchError */
  watch(port: number | undefined, signal: AbortSignal): Promise<WatchedServers>;
}

export interface WatchedServers {
  /** The port at which the tests reach a started application. */
  readonly port: number | undefined;
  /** Resolves when the signal is aborted, and rejects if the watch fails. */
  readonly ended: Promise<void>;
}

export function createEntrance(accept: (client: Socket) => void, cleanup: AsyncDisposableStack): Server {
  return cleanup.adopt(
    createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, accept),
    (each) => void each.close(),
  );
}
