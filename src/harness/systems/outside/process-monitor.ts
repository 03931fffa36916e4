// Watches the connections of a member in this machine's network, where nothing can block them.

import { readdirSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { type Family, killFamily, membersOfFamily } from '../members/process-family.ts';
import { isSystemSocket } from '../sockets/server-sockets.ts';
import type { Destination } from './boundary.ts';
import type { ConnectionMonitor, MemberProcesses } from './extent.ts';
import { findUnixServers, listSocketInodes, readInodes, readProcessSockets } from './process-sockets.ts';

/** The pause after a sample is this many times as long as the sample took, so that sampling takes little CPU time. */
const PAUSE = { perSample: 15, minMs: 2, maxMs: 500 };

export class ProcessMonitor implements ConnectionMonitor {
  readonly isBlocking = false;
  readonly member: string;
  readonly #family: Family;
  readonly #found = new Map<string, Destination>();
  /** The number of samples in which each socket was examined. */
  #examined = new Map<number, number>();
  #allPids = new Set<string>();
  #pids: readonly number[] = [];
  #cancel: Cancel | undefined;

  /** @param clock if given, the sockets are also sampled between two reads, because a closed one leaves no trace of its process */
  constructor({ member, family }: MemberProcesses, clock?: Clock) {
    this.member = member;
    this.#family = family;
    if (clock !== undefined && process.platform === 'linux') this.#keepSampling(clock);
  }

  async read(): Promise<readonly Destination[]> {
    if (process.platform !== 'linux') return readProcessSockets(membersOfFamily(this.#family)).destinations;
    this.#findProcesses();
    this.#sample();
    const found = [...this.#found.values()];
    this.#found.clear();
    return found;
  }

  kill(): void {
    attempt(() => killFamily(this.#family));
  }

  close(): void {
    this.#cancel?.();
  }

  #keepSampling(clock: Clock): void {
    const startMs = clock.now();
    // The next `read` reports an error that lasts.
    attempt(() => this.#sample());
    const pauseMs = Math.min(PAUSE.maxMs, Math.max(PAUSE.minMs, PAUSE.perSample * (clock.now() - startMs)));
    this.#cancel = clock.scheduleBackground(pauseMs, () => this.#keepSampling(clock));
  }

  /** The kernel's tables are slow to read, so only new sockets are looked up. That happens twice, because one may connect late. */
  #sample(): void {
    const inodes = listSocketInodes(this.#pids);
    this.#examined = new Map(inodes.map((inode) => [inode, (this.#examined.get(inode) ?? 0) + 1]));
    const fresh = new Set([...this.#examined].flatMap(([inode, times]) => (times <= 2 ? inode : [])));
    if (fresh.size === 0) return;
    const { destinations } = readInodes(new Set(inodes));
    const paths = findUnixServers(fresh).filter((path) => path.startsWith('/') && !isSystemSocket(path));
    for (const destination of [...destinations, ...paths]) this.#found.set(JSON.stringify(destination), destination);
  }

  #findProcesses(): void {
    const now = readdirSync('/proc');
    if (now.some((pid) => !this.#allPids.has(pid))) this.#pids = membersOfFamily(this.#family);
    this.#allPids = new Set(now);
  }
}
