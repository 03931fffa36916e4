// Follows the TCP connections of a container's network, from its tables in /proc. A closed connection stays listed for a minute,
// unless the server has closed it first.

import { FIRST_EPHEMERAL_PORT } from '../docker/links/listeners.ts';
import { isLoopback } from '../../../runtime/loopback.ts';
import { type End, formatEnd, ipSockets } from '../sockets/socket-tables.ts';

export interface NetworkReading {
  /** Whether anything waits for connections from other containers. */
  readonly listens: boolean;
  /** The servers of the connections that are open now. */
  readonly open: readonly End[];
  /** The same, with those that were opened and closed since the previous reading. */
  readonly used: readonly End[];
}

export class NetworkTable {
  readonly #listeningPorts = new Set<number>();
  #listed: ReadonlySet<string> | undefined;

  /** @param tables the texts of /proc/net/tcp and /proc/net/tcp6 */
  update(tables: readonly string[]): NetworkReading {
    const sockets = tables
      .flatMap((table) => ipSockets(table, 'TCP', () => true, []))
      .filter(({ local }) => !isLoopback(local.host));
    for (const { local, remote } of sockets) if (remote === undefined) this.#listeningPorts.add(local.port);
    const outgoing = sockets.flatMap(({ inode, local, remote }) => {
      const isIncoming = local.port < FIRST_EPHEMERAL_PORT || this.#listeningPorts.has(local.port);
      return remote === undefined || isIncoming ? [] : { remote, isOpen: inode !== 0, key: `${local.port} ${formatEnd(remote)}` };
    });
    const before = this.#listed;
    this.#listed = new Set(outgoing.map(({ key }) => key));
    return {
      listens: this.#listeningPorts.size > 0,
      open: outgoing.filter(({ isOpen }) => isOpen).map(({ remote }) => remote),
      used: outgoing.filter(({ isOpen, key }) => isOpen || before?.has(key) === false).map(({ remote }) => remote),
    };
  }
}
