// The HTTP connections of one virtual user.

import type { HttpConnections } from '../http/connections.ts';
import { type Detour, namePool } from '../http/transport.ts';
import type { SharedHttp } from './shared-http.ts';

export class UserConnections {
  readonly #shared: SharedHttp;
  readonly #byOrigin = new Map<string, HttpConnections>();

  constructor(shared: SharedHttp) {
    this.#shared = shared;
  }

  connectionsTo(origin: string, detour?: Detour): HttpConnections {
    const key = namePool(origin, detour);
    let connections = this.#byOrigin.get(key);
    if (connections === undefined) this.#byOrigin.set(key, (connections = this.#shared.connectionsTo(origin, detour).fork()));
    return connections;
  }

  /** Closes all connections. A later request opens a new one, and does not resume an earlier TLS session. */
  close(): void {
    for (const connections of this.#byOrigin.values()) connections.close();
    this.#byOrigin.clear();
  }
}
