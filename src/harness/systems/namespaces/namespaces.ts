// Linux namespaces for one run. Inside them the run can create networks and mounts, without root and without affecting the
// machine. The kernel removes the namespaces when their last process exits.

import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { attempt } from '../../../runtime/attempt.ts';
import { findProgram, widened } from '../members/find-program.ts';
import type { SystemUser } from '../members/system-user.ts';

/** A kind of namespace that a run needs for itself. 'network' includes 'mounts'. */
export type Need = 'network' | 'mounts';

/** Environment variable that lists the namespaces that `inNamespaces` created, in the format of /proc/self/ns. */
export const INSIDE = 'WINDTUNNEL_NAMESPACES';

const FILES: Readonly<Record<Need, string>> = { network: '/proc/self/ns/net', mounts: '/proc/self/ns/mnt' };
const SHARED_MEMORY = '/dev/shm';

/** Whether this process is in a namespace that `inNamespaces` made, and so may change it. */
export function isInside(need: Need): boolean {
  const own = attempt(() => readlinkSync(FILES[need]));
  return own !== undefined && (process.env[INSIDE] ?? '').split(' ').includes(own);
}

/** Returns the PIDs of the other processes in the run's mount namespace. Empty if this process is not in such a namespace. */
export function othersInside(): number[] {
  if (!isInside('mounts')) return [];
  const own = readlinkSync(FILES.mounts);
  // Make sure that this is not the machine's own namespace: the caller kills these processes, so the environment variable alone
  // is not trusted. Only the machine's user namespace maps all 4294967295 user IDs.
  const isMachine = isRoot()
    ? (attempt(() => readlinkSync('/proc/1/ns/mnt')) ?? own) === own
    : readFileSync('/proc/self/uid_map', 'latin1').includes('4294967295');
  if (isMachine) return [];
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && pid !== process.pid && attempt(() => readlinkSync(`/proc/${pid}/ns/mnt`)) === own);
}

/**
 * Returns the command that runs `args` in new namespaces. The command does not fork, so the program keeps the process id, the
 * terminal and the signals.
 */
export function inNamespaces(needs: readonly Need[], args: readonly string[]): [string, ...string[]] {
  const hasNetwork = needs.includes('network');
  const files = hasNetwork ? [FILES.mounts, FILES.network] : [FILES.mounts];
  const script = [
    'set -e',
    ...(hasNetwork ? [`(PATH="$PATH:/usr/sbin:/sbin"; ip link set lo up)`] : []),
    // Uses a private /dev/shm, because a killed PostgreSQL leaves its shared memory behind.
    ...(keepsFilesInSharedMemory(args) ? [] : [`[ ! -d ${SHARED_MEMORY} ] || mount -n -t tmpfs tmpfs ${SHARED_MEMORY}`]),
    `export ${INSIDE}="${files.map((file) => `$(readlink ${file})`).join(' ')}"`,
    'exec "$@"',
  ];
  return [...unshareMounts(), '--ipc', ...(hasNetwork ? ['--net'] : []), '/bin/sh', '-c', script.join('\n'), 'sh', ...args];
}

/** Returns the start of a command that makes a mount namespace. Further options of `unshare` may follow. */
export function unshareMounts(): [string, ...string[]] {
  // The user stays the same, because programs such as PostgreSQL refuse to run as root.
  return [tool('unshare'), ...(isRoot() ? [] : ['--user', '--map-current-user', '--keep-caps']), '--mount'];
}

/** Whether the run uses paths in /dev/shm. A new /dev/shm would then hide the user's files, or lose the results. */
function keepsFilesInSharedMemory(args: readonly string[]): boolean {
  return [process.cwd(), tmpdir(), ...args].some((text) => text.includes(SHARED_MEMORY));
}

/**
 * Returns the arguments to put before a member's program, so that the program cannot change the namespaces. The kernel also kills
 * the program when this process dies. That works without the guard process.
 * @param user default: that of this process
 */
export function withoutCapabilities(user: SystemUser | undefined): string[] {
  return [
    tool('setpriv'),
    ...(isRoot() ? ['--bounding-set=-net_admin,-sys_admin'] : ['--ambient-caps=-all']),
    '--inh-caps=-all',
    ...(user === undefined ? [] : [`--reuid=${user.uid}`, `--regid=${user.gid}`, '--clear-groups']),
    '--pdeathsig=KILL',
    '--',
  ];
}

/** Path of a system tool, or its name if it is missing. An ordinary user's PATH lacks /usr/sbin. */
export function tool(name: string): string {
  return findProgram(name, widened(process.env['PATH']), '/') ?? name;
}

export function isRoot(): boolean {
  return process.getuid?.() === 0;
}
