// The connections and timers through which HTTP requests are sent. Each `http` workload has one
// transport, and the clients of a generator's flows and checked workloads share another.

import type { Clock } from '../../../runtime/clock.ts';
import { DeadlineLists, type Deadlines, type Timed } from '../../../runtime/deadlines.ts';
import { type PemTexts, type TlsClientOptions, tlsOptionsAt } from '../tls.ts';
import { HttpConnections } from './connections.ts';
import { type Connector, connectorOf, type ConnectorOptions } from './connector.ts';
import type { ValidHttpTransport } from './transport-options.ts';

/** Changes how the connections to an origin are made. Requests with different detours never share a connection. */
export interface Detour extends Pick<ConnectorOptions, 'proxy' | 'serverName' | 'prefersFirstAddress'> {
  /** A text that only equal detours share. */
  readonly id: string;
}

/** Returns the key of a connection pool. */
export function namePool(origin: string, detour: Detour | undefined): string {
  return detour === undefined ? origin : `${origin} ${detour.id}`;
}

/** Holds the connection pools by origin. Connections are made on demand. */
export class HttpTransport {
  readonly options: ValidHttpTransport;
  readonly #clock: Clock;
  readonly #tls: TlsClientOptions | undefined;
  readonly #connectionsByOrigin = new Map<string, HttpConnections>();
  readonly #tlsByOrigin = new Map<string, TlsClientOptions | undefined>();
  readonly #deadlines: DeadlineLists;

  /**
   * @param path names the options in messages, such as 'clients.http'
   * @throws ScenarioError if the TLS files cannot be read
   */
  constructor(path: string, options: ValidHttpTransport, clock: Clock) {
    this.options = options;
    this.#clock = clock;
    this.#deadlines = new DeadlineLists(clock);
    this.#tls = options.tls && tlsOptionsAt(`${path}.tls`, options.tls);
  }

  /** Number of origins that `connectionsTo` has been called with. */
  get originCount(): number {
    return this.#connectionsByOrigin.size;
  }

  hasOrigin(origin: string): boolean {
    return this.#connectionsByOrigin.has(origin);
  }

  /** Gives an origin a client certificate of its own. Call it before the first request. `find` is called once for each origin. */
  chooseCertificate(origin: string, find: () => PemTexts | undefined): void {
    if (this.#tlsByOrigin.has(origin)) return;
    const texts = find();
    this.#tlsByOrigin.set(origin, texts && tlsOptionsAt(origin, this.options.tls ?? { insecure: false }, texts));
  }

  connectionsTo(origin: string, detour?: Detour): HttpConnections {
    const key = namePool(origin, detour);
    let connections = this.#connectionsByOrigin.get(key);
    if (connections === undefined) {
      connections = new HttpConnections({ ...this.#connectorOptions(origin, detour), maxConnections: this.options.connections });
      this.#connectionsByOrigin.set(key, connections);
    }
    return connections;
  }

  /** Returns a function that opens a connection outside the pools, for a request that upgrades it to another protocol. */
  connectorForUpgrade(origin: string, detour?: Detour): Connector {
    return connectorOf({ ...this.#connectorOptions(origin, detour), http2: false, needsTunnel: true });
  }

  #connectorOptions(origin: string, detour: Detour | undefined): ConnectorOptions {
    const { http2 = false, socketPath, hosts, proxy } = this.options;
    const tls = this.#tlsByOrigin.get(origin) ?? this.#tls;
    return { ...detour, origin, clock: this.#clock, http2, tls, socketPath, hosts, proxy: detour?.proxy ?? proxy };
  }

  /** Returns the deadline list for this timeout. The list uses a single timer for all requests that have this timeout. */
  deadlinesFor(timeoutMs: number): Deadlines {
    return this.#deadlines.get(timeoutMs);
  }

  /** Returns the requests that have neither ended nor timed out. */
  listPending(): Timed[] {
    return this.#deadlines.members();
  }

  close(): void {
    for (const connections of this.#connectionsByOrigin.values()) connections.close();
    this.#deadlines.close();
  }
}
