// Finds the servers of connections that were too short to be sampled. Linux lists a closed connection for a minute, but without
// its process. So a server counts as the system's only if its connections coincide with a route's requests, and with no pause.

import { tableOf } from '../sockets/socket-reader.ts';
import { type End, formatEnd, ipSockets } from '../sockets/socket-tables.ts';

/** The requests of one route that must all coincide with a connection: that of the warm-up, and those of three rounds. */
const COINCIDENCES = 4;

/** Matches the two ends and the state of a socket, and its inode. */
const ROW = /^ *\d+: (\w+:(\w+) \w+:\w+) (\w+)(?: +\S+){5} +(\d+).*$/gm;
const LISTEN = '0A';

export class ClosedConnections {
  readonly #readTables: () => string;
  readonly #inPauses = new Set<string>();
  /** For each route, its number of requests, and the servers that had a connection during each of them. */
  readonly #routes = new Map<string, { readonly requests: number; readonly servers: readonly End[] }>();
  #listed: ReadonlySet<string> | undefined;

  constructor(readTables = (): string => tableOf(process.pid, 'tcp') + tableOf(process.pid, 'tcp6')) {
    this.#readTables = readTables;
  }

  /**
   * Call this before and after each request. Returns the servers that the route is now known to use.
   * @param route the route whose request has just ended. Undefined at the end of a pause
   */
  match(route: string | undefined): End[] {
    const fresh = this.#readFresh();
    if (route === undefined) {
      for (const address of fresh.keys()) this.#inPauses.add(address);
      return [];
    }
    const before = this.#routes.get(route) ?? { requests: 0, servers: [...fresh.values()] };
    const servers = before.servers.filter((server) => fresh.has(formatEnd(server)) && !this.#inPauses.has(formatEnd(server)));
    const requests = before.requests + 1;
    this.#routes.set(route, { requests, servers });
    return requests < COINCIDENCES ? [] : servers;
  }

  /** Returns the servers of the connections that are new, and that a process has closed already. */
  #readFresh(): Map<string, End> {
    const rows = [...this.#readTables().matchAll(ROW)];
    const before = this.#listed;
    this.#listed = new Set(rows.map(([, ends = '']) => ends));
    const listening = new Set(rows.flatMap(([, , port = '', state]) => (state === LISTEN ? Number.parseInt(port, 16) : [])));
    const closed = rows.filter(([, ends = '', , , inode]) => inode === '0' && before?.has(ends) === false).map(([row]) => row);
    // The side that closes first stays listed, and that may be a server on this machine.
    const servers = ipSockets(['', ...closed, ''].join('\n'), 'TCP', () => true, []).flatMap(({ local, remote }) =>
      listening.has(local.port) ? local : (remote ?? []),
    );
    return new Map(servers.map((server) => [formatEnd(server), server]));
  }
}
