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

const READS_PER_FULL_SAMPLE = 20;

export class ProcessMonitor implements ConnectionMonitor {
  readonly isBlocking = false;
  readonly member: string;
  readonly #family: Family;
  readonly #found = new Map<string, Destination>();
  /** The number of samples in which each socket was examined. */
  #examined = new Map<number, number>();
  /** The servers of the connections that are open. */
  #tcpServers: readonly Destination[] = [];
  #unixServers = new Map<number, string>();
  #allPids = new Set<string>();
  #pids: readonly number[] = [];
  #reads = 0;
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
    // A socket may connect long after it was made, as when its program looks a name up first.
    if (++this.#reads % READS_PER_FULL_SAMPLE === 0) this.#examined.clear();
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

  /** The kernel's tables are slow to read, so that happens only after a change. It happens twice, because a socket may connect late. */
  #sample(): void {
    const inodes = new Set(listSocketInodes(this.#pids));
    const hasClosed = [...this.#examined.keys()].some((inode) => !inodes.has(inode));
    this.#examined = new Map([...inodes].map((inode) => [inode, (this.#examined.get(inode) ?? 0) + 1]));
    const fresh = new Set([...this.#examined].flatMap(([inode, times]) => (times <= 2 ? inode : [])));
    if (hasClosed || fresh.size > 0) {
      this.#tcpServers = readInodes(inodes).destinations;
      const known = [...this.#unixServers].filter(([inode]) => inodes.has(inode));
      this.#unixServers = new Map([...known, ...findUnixServers(fresh)]);
    }
    const paths = [...this.#unixServers.values()].filter((path) => path.startsWith('/') && !isSystemSocket(path));
    for (const destination of [...this.#tcpServers, ...paths]) this.#found.set(JSON.stringify(destination), destination);
  }

  #findProcesses(): void {
    const now = readdirSync('/proc');
    if (now.some((pid) => !this.#allPids.has(pid))) this.#pids = membersOfFamily(this.#family);
    this.#allPids = new Set(now);
  }
}
