// Finds and signals all processes of a program (its "family"). A signal to the process group would miss some: PostgreSQL, for
// example, gives each of its processes its own session.

import { readdirSync, readFileSync } from 'node:fs';
import { assert } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { STOP_GRACE_MS } from '../../../runtime/step-timeout.ts';
import { poll } from '../../../runtime/wait.ts';
import { findByEnvironment, listWithPs } from './ps.ts';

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

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
}

/** Maximum number of process scans in `freeze`. It is ample even for a program that forks while it is being stopped. */
const MAX_ROUNDS = 50;
/** Maximum number of attempts to read a process's environment while it is inside execve(2). They are a millisecond apart. */
const MAX_READS = 500;
const STOP_POLL_MS = 50;

/** Returns the PIDs of the root process, its descendants, its process group, and all processes whose `MARK` variable matches. */
export function membersOfFamily({ root, mark, seen = [] }: Family, all: readonly Process[] = processes()): number[] {
  const found = new Set<number>();
  const add = (pid: number) => {
    if (found.has(pid)) return;
    found.add(pid);
    for (const child of all) if (child.parent === pid) add(child.pid);
  };
  // A root PID of 0 would match too many processes. Kernel processes have process group 0, and inside a container, so do
  // processes started from outside.
  assert(root === undefined || root > 1, `a family begins with a process of ours, not with ${root}`);
  const isMarked = matchMark(mark);
  for (const { pid, group } of all)
    if (pid === root || group === root || seen.includes(pid) || (!found.has(pid) && isMarked(pid))) add(pid);
  return [...found];
}

/** Returns a function that says whether a process has the mark. */
function matchMark(mark: string | undefined): (pid: number) => boolean {
  if (mark === undefined) return () => false;
  if (process.platform === 'linux') return (pid) => carries(pid, mark);
  const marked = findByEnvironment(`${MARK}=${mark}`);
  return (pid) => marked.has(pid);
}

export function childrenOf(parent: number): number[] {
  return processes().flatMap((each) => (each.parent === parent ? [each.pid] : []));
}

/**
 * Stops every process of a family. Scans again until it finds no new process, because running processes may start others.
 * @param before called with each id before that process is stopped
 */
export function freeze(family: Family, before: (pid: number) => void = () => {}): number[] {
  const frozen = new Set<number>();
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const others = membersOfFamily(family).filter((pid) => !frozen.has(pid));
    if (others.length === 0) break;
    for (const pid of others) {
      before(pid);
      signal(pid, 'SIGSTOP');
      frozen.add(pid);
    }
  }
  return [...frozen];
}

export function killFamily(family: Family): void {
  for (const pid of freeze(family)) signal(pid, 'SIGKILL');
}

/** Sends SIGTERM to every process of a family, and kills those that are left after the grace period. Never rejects. */
export async function stopFamily(family: Family, clock: Clock): Promise<void> {
  let seen: readonly number[] = [];
  const hasEnded = (): boolean => {
    seen = attempt(() => membersOfFamily({ ...family, seen })) ?? seen;
    return seen.length === 0;
  };
  if (hasEnded()) return;
  // A paused process handles SIGTERM only after SIGCONT. A process of another user refuses both.
  for (const name of ['SIGTERM', 'SIGCONT'] as const) for (const pid of seen) attempt(() => signal(pid, name));
  if (await poll(clock, { intervalMs: STOP_POLL_MS, timeoutMs: STOP_GRACE_MS }, hasEnded)) return;
  attempt(() => killFamily({ ...family, seen }));
  // `killFamily` gives up at a process of another user.
  for (const pid of seen) attempt(() => signal(pid, 'SIGKILL'));
}

/** Sends a signal to a process. Does nothing if the process is gone. */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

function processes(): Process[] {
  return process.platform === 'linux' ? fromProc() : listWithPs();
}

function fromProc(): Process[] {
  return readdirSync('/proc').flatMap((name) => {
    if (!/^\d+$/.test(name)) return [];
    try {
      const [state, parent, group] = statOf(Number(name));
      // A zombie has ended, but its parent has not reaped it yet.
      return state === 'Z' || state === 'X' ? [] : [{ pid: Number(name), parent: Number(parent), group: Number(group) }];
    } catch {
      return [];
    }
  });
}

/** The fields of proc_pid_stat(5) from the third on. @throws if the process is gone */
function statOf(pid: number): string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  // The second field, the program's name in parentheses, may hold anything.
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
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
  const stat = statOf(pid);
  const field = (number: number) => Number(stat[number - 3]);
  const [memoryBytes, codeStart, environmentBytes] = [field(23), field(26), field(51) - field(50)];
  // Kernel threads and zombies have no memory.
  if (memoryBytes === 0) return true;
  // During execve(2), the kernel sets the code address only after the environment.
  if (environment === '' && codeStart === 0) return false;
  return environment.length >= environmentBytes;
}
