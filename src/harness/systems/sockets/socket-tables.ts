// Parses Linux's lists of sockets: /proc/net/{tcp,udp,unix} as in proc_net(5), and that of `ss -x`.

import { SocketAddress } from 'node:net';
import { endianness } from 'node:os';

export interface End {
  /** The IP address. An IPv4-mapped IPv6 address is converted to IPv4. */
  readonly host: string;
  readonly port: number;
}

export interface IpSocket {
  readonly inode: number;
  readonly protocol: 'TCP' | 'UDP';
  readonly local: End;
  /** The peer's address. Undefined if the socket listens, or is an unconnected UDP socket. */
  readonly remote: End | undefined;
}

/** TCP states in which no data can flow: SYN_SENT, TIME_WAIT and CLOSE. */
const WITHOUT_DATA: readonly string[] = ['02', '06', '07'];
const LISTEN = '0A';

/**
 * Parses /proc/net/tcp or /proc/net/udp.
 * @param isWanted receives the inode of each socket
 * @param skippedStates the TCP states to leave out
 */
export function ipSockets(
  table: string,
  protocol: IpSocket['protocol'],
  isWanted: (inode: number) => boolean,
  skippedStates: readonly string[] = WITHOUT_DATA,
): IpSocket[] {
  return rows(table).flatMap((row) => {
    const [, local = '', remote = '', state = '', , , , , , inode] = row.trim().split(/\s+/);
    if (!isWanted(Number(inode)) || (protocol === 'TCP' && skippedStates.includes(state))) return [];
    return [
      { inode: Number(inode), protocol, local: endOf(local), remote: remote.endsWith(':0000') ? undefined : endOf(remote) },
    ];
  });
}

/** Whether connections to `port` wait to be accepted. For a listening socket, the column rx_queue of /proc/net/tcp counts them. */
export function hasQueuedConnections(table: string, port: number): boolean {
  return rows(table).some((row) => {
    const [, local = '', , state, queues = ''] = row.trim().split(/\s+/);
    return state === LISTEN && endOf(local).port === port && !queues.endsWith(':00000000');
  });
}

/** Parses /proc/net/unix into inodes and paths. An accepted socket has its listener's path. Abstract paths begin with @. */
export function unixPaths(table: string): [inode: number, path: string][] {
  return rows(table).flatMap((row) => {
    const [, inode, path] = /^(?:\S+\s+){6}(\d+) (.+)$/.exec(row) ?? [];
    return path === undefined ? [] : [[Number(inode), path]];
  });
}

/** Returns the inode of each connected Unix socket, and that of its peer. @param listing output of `ss -xaH` */
export function unixPeers(listing: string): [inode: number, peer: number][] {
  return listing.split('\n').flatMap((row) => {
    const [, inode, peer] = /^(?:\S+\s+){4}\S.*?\s(-?\d+)\s+(?:\*|[/@].*?)\s+(-?\d+)\s*$/.exec(row) ?? [];
    // Some versions print inodes as signed numbers.
    return peer === undefined || peer === '0' ? [] : [[Number(inode) >>> 0, Number(peer) >>> 0]];
  });
}

export function formatEnd({ host, port }: End): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

function rows(table: string): string[] {
  return table.split('\n').slice(1, -1);
}

function endOf(text: string): End {
  const [host = '', port = ''] = text.split(':');
  const bytes = Buffer.from(host, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  return { host: hostOf(bytes), port: Number.parseInt(port, 16) };
}

function hostOf(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.');
  const hex = bytes.toString('hex');
  if (hex.startsWith(`${'0'.repeat(20)}ffff`)) return bytes.subarray(12).join('.');
  return new SocketAddress({ family: 'ipv6', address: hex.replaceAll(/.{4}(?!$)/g, '$&:') }).address;
}
