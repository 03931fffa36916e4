// Reads from /proc which sockets the members' processes have. The reads block, so they run in a worker thread.

import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { runProgramSync } from '../../../runtime/program.ts';
import { CLIENT } from '../../links/rule.ts';
import { widened } from '../members/find-program.ts';
import { type Family, membersOfFamily } from '../members/process-family.ts';
import type { OwnedSocket, Sockets, UnixConnection } from './bypasses.ts';
import { ipSockets, unixPaths, unixPeers } from './socket-tables.ts';

export interface Owners {
  /** The processes of each running member, by member name. */
  readonly families: Readonly<Record<string, Family>>;
  /** Id of the process that makes the load, if its sockets matter. */
  readonly load: number | undefined;
}

export interface SocketReading extends Sockets {
  /** Descriptions of the sockets that could not be read, such as 'the sockets of db, which this user may not read'. */
  readonly unseen: readonly string[];
}

const TABLES = [
  ['tcp', 'TCP'],
  ['tcp6', 'TCP'],
  ['udp', 'UDP'],
  ['udp6', 'UDP'],
] as const;
const SS_TIMEOUT_MS = 5_000;

export class SocketReader {
  #seenPids = new Set<string>();
  #pids = new Map<string, readonly number[]>();

  read({ families, load }: Owners): SocketReading {
    const unseen: string[] = [];
    /** The owner of each socket, by inode. */
    const owners = new Map<number, string>();
    /** One process of each network namespace. */
    const networks = new Map<string, number>();
    const all = [...this.#processes(families), ...(load === undefined ? [] : [[CLIENT, [load]] as const])];
    for (const [owner, pids] of all)
      for (const pid of pids) {
        try {
          for (const inode of socketsOf(pid)) owners.set(inode, owner);
          const network = readlinkSync(`/proc/${pid}/ns/net`);
          if (!networks.has(network)) networks.set(network, pid);
        } catch (error) {
          if (!isGone(error)) unseen.push(`the sockets of ${owner}, which this user may not read`);
        }
      }
    const ip = [...networks].flatMap(([network, pid]) =>
      TABLES.flatMap(([table, protocol]) =>
        ipSockets(tableOf(pid, table), protocol, (inode) => owners.has(inode)).map((socket): OwnedSocket => ({
          ...socket,
          owner: owners.get(socket.inode) as string,
          network,
        })),
      ),
    );
    let unix: UnixConnection[] = [];
    try {
      unix = unixConnections(owners, networks);
    } catch {
      unseen.push('Unix sockets, which need the program ss of iproute2');
    }
    return { ip, unix, ephemeralPorts: ephemeralPorts(), unseen };
  }

  /** Returns each member's PIDs. Finding the PIDs is slow, so they are cached until a new process appears on the machine. */
  #processes(families: Owners['families']): (readonly [string, readonly number[]])[] {
    const now = new Set(readdirSync('/proc'));
    if ([...now].some((pid) => !this.#seenPids.has(pid))) this.#pids.clear();
    this.#seenPids = now;
    return Object.entries(families).map(([member, family]) => {
      const pids = this.#pids.getOrInsertComputed(member, () => membersOfFamily(family));
      return [member, pids];
    });
  }
}

/** Inodes of a process's sockets. */
export function socketsOf(pid: number): number[] {
  return readdirSync(`/proc/${pid}/fd`).flatMap((descriptor) => {
    try {
      const [, inode] = /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${descriptor}`)) ?? [];
      return inode === undefined ? [] : [Number(inode)];
    } catch (error) {
      if (isGone(error)) return [];
      throw error;
    }
  });
}

/** Reads a socket table in /proc/PID/net. Returns '' if the process has ended, or the kernel has no IPv6. */
export function tableOf(pid: number, table: string): string {
  try {
    return readFileSync(`/proc/${pid}/net/${table}`, 'utf8');
  } catch (error) {
    if (isGone(error)) return '';
    throw error;
  }
}

/** Finds Unix socket connections with `ss`, because /proc does not name peers. Runs `ss` only if a member's socket has a path. */
function unixConnections(owners: ReadonlyMap<number, string>, networks: ReadonlyMap<string, number>): UnixConnection[] {
  const named = [...networks.values()].flatMap((pid) => unixPaths(tableOf(pid, 'unix')));
  const paths = new Map(named.filter(([inode]) => (owners.get(inode) ?? CLIENT) !== CLIENT));
  if (paths.size === 0) return [];
  const ours = readlinkSync('/proc/self/ns/net');
  return [...networks].flatMap(([network, pid]) => {
    const command = network === ours ? ['ss', '-xaH'] : ['nsenter', `--net=/proc/${pid}/ns/net`, 'ss', '-xaH'];
    const listing = runProgramSync(command, { env: { PATH: widened(process.env['PATH']) }, timeoutMs: SS_TIMEOUT_MS });
    return unixPeers(listing).flatMap(([inode, peer]) => {
      const [from, to, path] = [owners.get(inode), owners.get(peer), paths.get(peer)];
      return from === undefined || to === undefined || path === undefined ? [] : [{ from, to, inode, path }];
    });
  });
}

function ephemeralPorts(): [number, number] {
  const [lowest = 0, highest = 0] = readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'latin1').split(/\s+/).map(Number);
  return [lowest, highest];
}

export function isGone(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOENT' || code === 'ESRCH';
}
