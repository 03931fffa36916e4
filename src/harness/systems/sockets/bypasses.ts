// Finds connections that bypass a fault. These are sockets that still connect two members, or the load and a member, although the
// fault should separate them.

import { CLIENT, type Direction } from '../../links/rule.ts';
import { type End, formatEnd, type IpSocket } from './socket-tables.ts';
import { isLoopback } from '../../../runtime/loopback.ts';

export interface OwnedSocket extends IpSocket {
  /** A member, or `CLIENT` for the process that makes the load. */
  readonly owner: string;
  /** The socket's network namespace. Packets between two namespaces pass through the network that the fault blocks. */
  readonly network: string;
}

/** A Unix socket connection that `from` opened to `to`. */
export interface UnixConnection extends Direction {
  /** Inode of the socket that opened the connection. */
  readonly inode: number;
  readonly path: string;
}

export interface Sockets {
  readonly ip: readonly OwnedSocket[];
  readonly unix: readonly UnixConnection[];
  /** The lowest and highest port that the kernel gives to sockets that do not ask for a specific port. */
  readonly ephemeralPorts: readonly [number, number];
}

/** A link, and the port on which it listens. */
export interface LinkPort extends Direction {
  readonly port: number;
}

/** A port of a container that the Docker engine publishes. No fault acts on the packets that arrive there. */
export interface PublishedPort {
  readonly to: string;
  readonly protocol: IpSocket['protocol'];
  readonly port: number;
  /** The addresses at which the sampled processes reach the engine's machine. */
  readonly hosts: readonly string[];
}

export interface Bypass {
  readonly from: string;
  /** Inode of the socket of `from`. */
  readonly inode: number;
  /** Description of the bypass, such as 'b has a TCP connection to a at 127.0.0.1:4000'. */
  readonly text: string;
}

/** Returns the sockets that bypass the `blocked` directions. A socket counts even if only one of its directions is blocked. */
export function bypassesOf(
  sockets: Sockets,
  blocked: readonly Direction[],
  links: readonly LinkPort[],
  published: readonly PublishedPort[] = [],
): Bypass[] {
  const pairs = new Set(blocked.flatMap(({ from, to }) => [`${from} ${to}`, `${to} ${from}`]));
  // Ignore connections from members to the harness: they only carry spans.
  const areParted = (from: string, to: string) => to !== CLIENT && pairs.has(`${from} ${to}`);
  const byPort = Map.groupBy(sockets.ip, ({ local }) => local.port);
  const openLinks = Map.groupBy(
    links.filter(({ from, to }) => !pairs.has(`${from} ${to}`)),
    ({ port }) => port,
  );
  const portOf = ({ owner, protocol, local }: OwnedSocket) => `${owner} ${protocol} ${local.port}`;
  const listening = new Set(sockets.ip.filter(({ remote }) => !remote).map(portOf));
  const listens = (socket: OwnedSocket) => listening.has(portOf(socket));
  const [lowest, highest] = sockets.ephemeralPorts;
  const isChosen = ({ port }: End) => port < lowest || port > highest;
  const udpServers = sockets.ip.filter(({ protocol, local, remote }) => protocol === 'UDP' && !remote && isChosen(local));

  const waysOf = (socket: OwnedSocket): string[] => {
    const { owner, protocol, remote } = socket;
    const reaches = (other: OwnedSocket) =>
      other.protocol === protocol && other.network === socket.network && areParted(owner, other.owner);
    // The kernel does not say where an unconnected UDP socket sends, so report every UDP server that it could reach.
    if (remote === undefined)
      return udpServers
        .filter(reaches)
        .map(
          (to) => `has a UDP socket that can reach ${to.owner} at ${formatEnd(to.local)}, and Windtunnel's proxies carry no UDP`,
        );
    // Both ends of a connection are listed. The connection is reported only for the end that opened it.
    const direct = (byPort.get(remote.port) ?? []).find(
      (other) => reaches(other) && (listens(other) || !listens(socket)) && receives(other, socket, remote),
    );
    const borrowed = protocol === 'TCP' && isLoopback(remote.host) ? (openLinks.get(remote.port) ?? []) : [];
    return [
      ...(direct ? [`has a ${protocol} connection to ${direct.owner} at ${formatEnd(remote)}`] : []),
      ...borrowed
        .filter(({ to }) => areParted(owner, to))
        .map(({ from, to }) => `reaches ${to} at ${formatEnd(remote)}, which is the proxy meant for ${nameOf(from)}`),
      ...published
        .filter((each) => each.port === remote.port && each.protocol === protocol && each.hosts.includes(remote.host))
        .filter(({ to }) => areParted(owner, to))
        .map(({ to }) => `reaches ${to} at the published port ${formatEnd(remote)}`),
    ];
  };

  return [
    ...sockets.ip.flatMap((socket) => waysOf(socket).map((way) => bypass(socket.owner, socket.inode, way))),
    ...sockets.unix
      .filter(({ from, to }) => areParted(from, to))
      .map(({ from, to, inode, path }) => bypass(from, inode, `has a connection to ${to} at the Unix socket ${path}`)),
  ];
}

/** Whether `other` receives what `sender` sends to `remote`. The caller has checked that the ports match. */
function receives(other: IpSocket, sender: IpSocket, remote: End): boolean {
  const { host } = other.local;
  if (other.remote) return host === remote.host && formatEnd(other.remote) === formatEnd(sender.local);
  const isHere = isLoopback(remote.host) || remote.host === sender.local.host;
  return host === remote.host || (isHere && (host === '::' || (host === '0.0.0.0' && !remote.host.includes(':'))));
}

function bypass(from: string, inode: number, way: string): Bypass {
  return { from, inode, text: `${nameOf(from)} ${way}` };
}

function nameOf(end: string): string {
  return end === CLIENT ? 'the load' : end;
}
