// Finds and signals all processes of a program (its "family"). A signal to the process group would miss some: PostgreSQL, for
// example, gives each of its processes its own session.

import { readFileSync } from 'node:fs';
import { assert } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { readProcessStat } from '../../../runtime/process-stat.ts';
import { findTrees, freezeProcesses, killProcesses, stopProcesses, type TreeProcess } from '../../../runtime/process-tree.ts';
import { listProcesses } from '../../../runtime/program.ts';
import { findByEnvironment } from './ps.ts';

/** Environment variable that marks a member's processes, even those that left their parents. */
export const MARK = 'WINDTUNNEL_MEMBER';

export interface Family {
  /** Id of the first process, > 1. Undefined if only the mark is known. */
  readonly root?: number | undefined;
  /** Value of `MARK` in the environment, if any. */
  readonly mark?: string | undefined;
  /** Processes that were in the family a moment ago. Without the mark, nothing else finds one whose parent has ended since. */
  readonly seen?: readonly number[] | undefined;
}

/** Maximum number of attempts to read a process's environment while it is inside execve(2). They are a millisecond apart. */
const MAX_READS = 500;

/** Returns the PIDs of the root process, its descendants, its process group, and all processes whose `MARK` variable matches. */
export function membersOfFamily({ root, mark, seen = [] }: Family, all: readonly TreeProcess[] = listProcesses()): number[] {
  // A root PID of 0 would match too many processes. Kernel processes have process group 0, and inside a container, so do
  // processes started from outside.
  assert(root === undefined || root > 1, `a family begins with a process of ours, not with ${root}`);
  const isMarked = matchMark(mark);
  return findTrees(all, ({ pid, group }) => pid === root || group === root || seen.includes(pid) || isMarked(pid));
}

/** Returns a function that says whether a process has the mark. */
function matchMark(mark: string | undefined): (pid: number) => boolean {
  if (mark === undefined) return () => false;
  if (process.platform === 'linux') return (pid) => carries(pid, mark);
  const marked = findByEnvironment(`${MARK}=${mark}`);
  return (pid) => marked.has(pid);
}

export function childrenOf(parent: number): number[] {
  return listProcesses().flatMap((each) => (each.parent === parent ? [each.pid] : []));
}

/**
 * Pauses every process of a family, and returns their ids.
 * @param before called with each id before that process is stopped
 */
export function freeze(family: Family, before: (pid: number) => void = () => {}): number[] {
  return freezeProcesses(
    () => membersOfFamily(family),
    (pid) => {
      before(pid);
      signal(pid, 'SIGSTOP');
    },
  );
}

export function killFamily(family: Family): void {
  killProcesses(() => membersOfFamily(family));
}

/** Sends SIGTERM to every process of a family, and kills those that are left after the grace period. */
export function stopFamily(family: Family, clock: Clock): Promise<void> {
  return stopProcesses((seen) => membersOfFamily({ ...family, seen }), clock);
}

/** Sends a signal to a process. Does nothing if the process is gone. */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** Whether a process has `MARK` set to `mark`. Always false outside Linux, because it reads /proc. */
export function carries(pid: number, mark: string): boolean {
  try {
    for (let attempt = 0; attempt < MAX_READS; attempt++) {
      const environment = readFileSync(`/proc/${pid}/environ`, 'latin1');
      if (environment.split('\0').includes(`${MARK}=${mark}`)) return true;
      if (isWhole(environment, pid)) return false;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  } catch {
    // The process is gone, or belongs to another user.
  }
  return false;
}

/** Whether `environment` is the process's complete environment. During execve(2), Linux shows only a part of it, or nothing. */
function isWhole(environment: string, pid: number): boolean {
  const stat = readProcessStat(pid);
  // Kernel threads and zombies have no memory.
  if (stat === undefined || stat.virtualBytes === 0) return true;
  // During execve(2), the kernel sets the code address only after the environment.
  if (environment === '' && stat.codeStart === 0) return false;
  return environment.length >= stat.environmentBytes;
}
