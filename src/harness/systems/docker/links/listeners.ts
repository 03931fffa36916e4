// Reads the ports at which a container waits for other containers. Compose files need not declare them.

import { readFile } from 'node:fs/promises';
import { isLoopback } from '../../../../runtime/loopback.ts';
import { type End, ipSockets } from '../../sockets/socket-tables.ts';
import type { Listeners } from './link-protocol.ts';

/** Linux chooses ports from this one on. A UDP socket with such a port belongs to a client. */
export const FIRST_EPHEMERAL_PORT = 32_768;

/** @param folder the folder in /proc of a process in the container. The lists are empty if that process has ended. */
export async function readListeners(folder: string): Promise<Listeners> {
  const read = async (...tables: string[]): Promise<string> =>
    (await Promise.all(tables.map((table) => readFile(`${folder}/net/${table}`, 'utf8').catch(() => '')))).join('');
  const [tcp, udp] = await Promise.all([read('tcp', 'tcp6'), read('udp', 'udp6')]);
  return { tcp: parseListeners(tcp, 'TCP'), udp: parseListeners(udp, 'UDP').filter(({ port }) => port < FIRST_EPHEMERAL_PORT) };
}

/** Returns one socket for each port that is not bound to the loopback. @param tables such as /proc/net/tcp, joined */
export function parseListeners(tables: string, protocol: 'TCP' | 'UDP'): End[] {
  const rows = tables.split('\n').filter((row) => /^\s*\d+: \w+:\w+ 0+:0000 /.test(row));
  const ends = ipSockets(['', ...rows, ''].join('\n'), protocol, () => true).map(({ local }) => local);
  const byPort = Map.groupBy(
    ends.filter(({ host }) => !isLoopback(host)),
    ({ port }) => port,
  );
  return [...byPort.values()].flatMap((same) => same.slice(0, 1)).toSorted((a, b) => a.port - b.port);
}

/** Returns the texts of the tables for IPv4 and IPv6. @param folder as for `readListeners` */
export function readTcpTables(folder: string): Promise<string[]> {
  return Promise.all(['tcp', 'tcp6'].map((table) => readFile(`${folder}/net/${table}`, 'utf8').catch(() => '')));
}
