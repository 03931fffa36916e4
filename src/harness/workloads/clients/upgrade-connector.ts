// Opens the connection of one WebSocket, with the TLS, proxy and hosts of the HTTP client.

import type { Socket } from 'node:net';
import type { ClientOptions } from 'ws';
import { toConnectOptions } from '../http/connector.ts';
import type { Detour } from '../http/transport.ts';
import type { SharedHttp } from './shared-http.ts';

export class UpgradeConnector {
  /** The option of ws. Its types lack the form that takes a callback. */
  readonly createConnection: ClientOptions['createConnection'];
  /** The socket, until it is connected. */
  #connecting: Socket | undefined;
  #times: { connectMs?: number; tlsMs?: number } = {};

  /** @param url with http: or https: */
  constructor({ context: { clock }, transport }: SharedHttp, url: URL, detour?: Detour) {
    const { origin, protocol } = url;
    const connect = (_: unknown, done: (error: Error | null, socket: Socket | null) => void): void => {
      const startMs = clock.now();
      this.#connecting = transport
        .connectorForUpgrade(origin, detour)(toConnectOptions(origin), (error, socket) => {
          this.#connecting = undefined;
          if (error === null && protocol === 'https:') this.#times.tlsMs = clock.now() - startMs - (this.#times.connectMs ?? 0);
          done(error, socket);
        })
        .once('connect', () => (this.#times.connectMs = clock.now() - startMs));
    };
    this.createConnection = connect as unknown as ClientOptions['createConnection'];
  }

  /** Returns the times of connecting that no request has reported yet. */
  takeTimes(): { connectMs?: number; tlsMs?: number } {
    const times = this.#times;
    this.#times = {};
    return times;
  }

  /** Gives up a connection that is not open yet. */
  cancel(): void {
    this.#connecting?.destroy();
  }
}
