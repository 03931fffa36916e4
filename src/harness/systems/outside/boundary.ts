// Tells the servers of a run from all others. A boundary is plain data, so that generators and firewalls can follow it too.

import { BlockList, isIP } from 'node:net';
import { isLoopback } from '../../../runtime/loopback.ts';
import { isThisMachine } from '../../../runtime/this-machine.ts';
import { type End, formatEnd } from '../sockets/socket-tables.ts';
import type { AllowedServer } from './allowed-servers.ts';

export interface Boundary {
  /** The addresses of this machine and of the Docker engine's, including the gateways of the run's networks. */
  readonly machine: readonly string[];
  /** The addresses among those that only containers use. */
  readonly gateways?: readonly string[];
  /** The ports of those machines at which the run listens. */
  readonly ports: readonly number[];
  /** The Unix sockets at which the run listens. */
  readonly paths: readonly string[];
  /** The run's own networks, such as '172.18.0.0/16'. */
  readonly subnets: readonly string[];
  readonly allowed: readonly AllowedServer[];
}

/** A network address, or the path of a Unix socket. */
export type Destination = End | string;

/** Looking a name up changes nothing on a server. */
export const DNS_PORT = 53;

export function isOutside(boundary: Boundary, destination: Destination): boolean {
  const { ports, paths, subnets, allowed } = boundary;
  if (typeof destination === 'string') return !paths.includes(destination) && !allowed.some(({ path }) => path === destination);
  const { host, port } = destination;
  if (port === DNS_PORT || allowed.some((server) => matches(boundary, server, destination))) return false;
  return isMachine(boundary, host) ? !ports.includes(port) : !isInSubnets(subnets, host);
}

/** Returns an address as --allow-outside takes it. A gateway may differ from run to run, so it gets a name. */
export function nameDestination(boundary: Boundary, destination: Destination): string {
  if (typeof destination === 'string') return destination;
  const { host, port } = destination;
  return boundary.gateways?.includes(host) === true || isLoopback(host) ? `localhost:${port}` : formatEnd(destination);
}

export function isMachine({ machine }: Pick<Boundary, 'machine'>, host: string): boolean {
  return machine.includes(host) || isThisMachine(host);
}

function matches(boundary: Boundary, server: AllowedServer, { host, port }: End): boolean {
  if (server.path !== undefined || (server.port ?? port) !== port) return false;
  if (server.host === undefined || server.host === host) return true;
  return isMachine(boundary, server.host) && isMachine(boundary, host);
}

export function isInSubnets(subnets: readonly string[], host: string): boolean {
  const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 6 ? 'ipv6' : 'ipv4');
  const list = new BlockList();
  for (const subnet of subnets) {
    const [address = '', prefix] = subnet.split('/');
    if (prefix === undefined) list.addAddress(address, familyOf(address));
    else list.addSubnet(address, Number(prefix), familyOf(address));
  }
  return list.check(host, familyOf(host));
}
