// Decides which servers the installs and builds of a gate may reach: all but those of this machine, unless the user names them.

import { existsSync, readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { attempt } from '../../../../runtime/attempt.ts';
import { listOwnAddresses } from '../../../../runtime/this-machine.ts';
import { type AllowedServer, resolveServers } from '../../outside/allowed-servers.ts';
import { type Boundary, isInSubnets, isMachine, isOutside } from '../../outside/boundary.ts';
import type { End } from '../../sockets/socket-tables.ts';

export class MachineServers {
  readonly #boundary: Boundary = { machine: listOwnAddresses(), ports: [], paths: [], subnets: [], allowed: [] };
  readonly #bridged = listBridgedSubnets();
  readonly #listAllowed: () => readonly AllowedServer[];
  #allowed: readonly AllowedServer[] | undefined;

  /** @param listAllowed is called at the first connection to this machine, because it reads large lock files */
  constructor(listAllowed: () => readonly AllowedServer[]) {
    this.#listAllowed = listAllowed;
  }

  async mayReach(server: End): Promise<boolean> {
    if (!isMachine(this.#boundary, server.host) && !isInSubnets(this.#bridged, server.host)) return true;
    this.#allowed ??= this.#listAllowed();
    // A registry's name may stand for this machine, as through /etc/hosts.
    const allowed = await resolveServers(this.#allowed.filter(({ port = server.port }) => port === server.port));
    return !isOutside({ ...this.#boundary, allowed }, server);
  }
}

/** Containers and virtual machines are behind bridges. A bridge with the default route leads to other machines. */
function listBridgedSubnets(): string[] {
  const routes = attempt(() => readFileSync('/proc/net/route', 'utf8')) ?? '';
  return Object.entries(networkInterfaces())
    .filter(([name]) => existsSync(`/sys/class/net/${name}/bridge`) && !routes.includes(`\n${name}\t00000000\t`))
    .flatMap(([, addresses = []]) => addresses.flatMap(({ cidr }) => cidr ?? []));
}
