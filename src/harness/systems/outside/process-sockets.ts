// Reads the servers to which processes of this machine are connected: from /proc on Linux, and with lsof elsewhere.

import { readlinkSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { ProgramError, runProgramSync } from '../../../runtime/program.ts';
import { widened } from '../members/find-program.ts';
import { isGone, socketsOf, tableOf } from '../sockets/socket-reader.ts';
import { type End, type IpSocket, ipSockets, unixPaths, unixPeers } from '../sockets/socket-tables.ts';
import type { Destination } from './boundary.ts';

export interface ProcessSockets {
  /** The TCP ports and the Unix sockets at which the processes listen. */
  readonly ports: readonly number[];
  readonly paths: readonly string[];
  readonly destinations: readonly Destination[];
}

type TcpSocket = Pick<IpSocket, 'local' | 'remote'>;

const TOOL_TIMEOUT_MS = 10_000;

/** Returns the inodes of the sockets, which is quick. A process in a private network reaches nothing, and is left out. Needs Linux. */
export function listSocketInodes(pids: readonly number[]): number[] {
  const network = readlinkSync('/proc/self/ns/net');
  return pids.flatMap((pid) => {
    try {
      return readlinkSync(`/proc/${pid}/ns/net`) === network ? socketsOf(pid) : [];
    } catch (error) {
      // A process that is ending, or is between two programs, denies access for a moment.
      if (isGone(error) || (error as NodeJS.ErrnoException).code === 'EACCES') return [];
      throw error;
    }
  });
}

/** Returns no Unix sockets as destinations: `findUnixServers` does. @throws if the sockets cannot be read */
export function readProcessSockets(pids: readonly number[]): ProcessSockets {
  if (process.platform === 'linux') return readInodes(new Set(listSocketInodes(pids)));
  return { ...sortSockets(readTcpSockets(pids)), paths: [] };
}

/** @throws if the sockets cannot be read */
export function readTcpSockets(pids: readonly number[]): TcpSocket[] {
  if (pids.length === 0) return [];
  return process.platform === 'linux' ? selectTcpSockets(new Set(listSocketInodes(pids))) : parseLsof(runLsof(pids));
}

function selectTcpSockets(inodes: ReadonlySet<number>): TcpSocket[] {
  return ['tcp', 'tcp6'].flatMap((table) => ipSockets(tableOf(process.pid, table), 'TCP', (each) => inodes.has(each), []));
}

export function readInodes(inodes: ReadonlySet<number>): ProcessSockets {
  const tcp = selectTcpSockets(inodes);
  const paths = unixPaths(tableOf(process.pid, 'unix')).flatMap(([inode, path]) => (inodes.has(inode) ? path : []));
  return { ...sortSockets(tcp), paths };
}

/** Returns the path of the server for each Unix socket that leads to one. Only `ss` knows the peer of a Unix socket. */
export function findUnixServers(inodes: ReadonlySet<number>): [inode: number, path: string][] {
  const table = tableOf(process.pid, 'unix');
  if (![...inodes].some((inode) => table.includes(` ${inode}\n`))) return [];
  const paths = new Map(unixPaths(table));
  const peers = unixPeers(attempt(() => runTool(['ss', '-xaH'])) ?? '');
  return peers.flatMap(([inode, peer]) => {
    const path = paths.get(peer);
    return inodes.has(inode) && path !== undefined ? [[inode, path]] : [];
  });
}

/** Parses the field `n` of lsof, such as 'n*:80' or 'n[::1]:50000->[::1]:5432'. */
export function parseLsof(listing: string): TcpSocket[] {
  const parseEnd = (text: string): End => ({
    host: text.slice(0, text.lastIndexOf(':')).replaceAll(/^\[(::(ffff:)?(?=\d+\.))?|\]$/g, ''),
    port: Number(text.slice(text.lastIndexOf(':') + 1)),
  });
  return [...listing.matchAll(/^n(\S+?:\d+)(?:->(\S+:\d+))?$/gm)].map(([, local = '', remote]) => ({
    local: parseEnd(local),
    remote: remote === undefined ? undefined : parseEnd(remote),
  }));
}

function sortSockets(sockets: readonly TcpSocket[]): Omit<ProcessSockets, 'paths'> {
  const ports = sockets.flatMap(({ local, remote }) => (remote === undefined ? local.port : []));
  return { ports, destinations: sockets.flatMap(({ local, remote }) => (ports.includes(local.port) ? [] : (remote ?? []))) };
}

function runLsof(pids: readonly number[]): string {
  try {
    return runTool(['lsof', '-nPw', '-Fn', '-a', '-iTCP', '-p', pids.join(',')]);
  } catch (error) {
    // lsof also ends with 1 if one of the processes has no socket.
    if (error instanceof ProgramError && error.end.code === 1 && error.stderr === '') return error.stdout;
    throw error;
  }
}

function runTool(command: readonly string[]): string {
  return runProgramSync(command, { env: { PATH: widened(process.env['PATH']) }, timeoutMs: TOOL_TIMEOUT_MS });
}
