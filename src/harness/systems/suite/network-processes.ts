// Finds the processes behind the sockets of a private network, in /proc.

import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { readProcessStat } from '../../../runtime/process-stat.ts';
import { socketsOf, tableOf } from '../sockets/socket-reader.ts';
import { type IpSocket, ipSockets } from '../sockets/socket-tables.ts';
import type { Lineage } from './process-roles.ts';

const MAX_RECENT = 4;

export class NetworkProcesses {
  readonly #holder: number;
  /** The latest callers, which are likely to open the next connection too. */
  #recent: readonly number[] = [];

  /** @param holder a process in the network */
  constructor(holder: number) {
    this.#holder = holder;
  }

  get hasIpv6(): boolean {
    return this.#read('if_inet6') !== '';
  }

  list(): number[] {
    const readNetwork = (pid: number) => attempt(() => readlinkSync(`/proc/${pid}/ns/net`));
    const network = readNetwork(this.#holder);
    const all = network === undefined ? [] : readdirSync('/proc').map(Number);
    return all.filter((pid) => pid > 0 && readNetwork(pid) === network);
  }

  listListeners(): IpSocket[] {
    return ['tcp', 'tcp6'].flatMap((table) => this.#select(table, ':0000 0A '));
  }

  /** Returns a text that changes with the number of sockets. Reading the sockets themselves walks those of the whole machine. */
  readSocketCounts(): string {
    return ['sockstat', 'sockstat6'].map((table) => /TCP6?: inuse \d+/.exec(this.#read(table))?.[0]).join();
  }

  findCaller(fromPort: number, toPort: number): Lineage {
    const text = `:${fromPort.toString(16).toUpperCase().padStart(4, '0')} `;
    const findIn = (table: string) =>
      this.#select(table, text).find(({ local, remote }) => local.port === fromPort && remote?.port === toPort);
    const socket = findIn('tcp') ?? findIn('tcp6');
    const pid =
      socket && (this.#recent.find((each) => holds(each, socket)) ?? this.list().findLast((each) => holds(each, socket)));
    if (pid === undefined) return [];
    this.#recent = [...new Set([pid, ...this.#recent])].slice(0, MAX_RECENT);
    return readLineage(pid);
  }

  /** Workers inherit a listening socket, so its owner is the process that is highest in the tree. */
  findOwner(listener: IpSocket): Lineage {
    const holders = this.list().filter((pid) => holds(pid, listener));
    return holders.map(readLineage).sort((a, b) => a.length - b.length)[0] ?? [];
  }

  #select(table: string, text: string): IpSocket[] {
    const rows = this.#read(table)
      .split('\n')
      .filter((row) => row.includes(text));
    return ipSockets(['', ...rows, ''].join('\n'), 'TCP', (inode) => inode > 0);
  }

  #read(table: string): string {
    return attempt(() => tableOf(this.#holder, table)) ?? '';
  }
}

function holds(pid: number, { inode }: IpSocket): boolean {
  return attempt(() => socketsOf(pid).includes(inode)) === true;
}

function readProcessFile(pid: number, name: string): string {
  return attempt(() => readFileSync(`/proc/${pid}/${name}`, 'utf8')) ?? '';
}

export function readLineage(pid: number): Lineage {
  if (!(pid > 1) || pid === process.pid) return [];
  return [pid, ...readLineage(readProcessStat(pid)?.parent ?? 0)];
}

export function readProgramName(pid: number): string {
  return readProcessFile(pid, 'comm').trim();
}

/** Returns the arguments of a process as absolute paths, whether or not they are files. */
export function readArgumentPaths(pid: number): string[] {
  const folder = attempt(() => readlinkSync(`/proc/${pid}/cwd`)) ?? '/';
  return readProcessFile(pid, 'cmdline')
    .split('\0')
    .map((arg) => resolve(folder, arg));
}
