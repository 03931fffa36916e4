// Lists the processes of this machine, and stops a process together with its descendants.

import { readdirSync } from 'node:fs';
import { attempt } from './attempt.ts';
import type { Clock } from './clock.ts';
import { readProcessStat } from './process-stat.ts';
import { STOP_GRACE_MS } from './step-timeout.ts';
import { poll } from './wait.ts';

export interface TreeProcess {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
}

/**
 * Returns the ids of the processes to act on.
 * @param seen its previous result, because nothing else may identify a process whose parent has ended since
 */
export type FindProcesses = (seen: readonly number[]) => number[];

/** Maximum number of process scans in `freezeProcesses`. It is ample even for a program that forks while it is being stopped. */
const MAX_ROUNDS = 50;
const STOP_POLL_MS = 50;

/** Returns all processes of Linux, except zombies, which have ended. */
export function listFromProc(): TreeProcess[] {
  const processes: TreeProcess[] = [];
  for (const pid of readdirSync('/proc').map(Number).filter(Number.isInteger)) {
    const stat = readProcessStat(pid);
    if (stat?.isZombie === false) processes.push({ pid, parent: stat.parent, group: stat.group });
  }
  return processes;
}

/** Returns the ids of the processes that `isRoot` accepts, and those of their descendants. */
export function findTrees(all: readonly TreeProcess[], isRoot: (each: TreeProcess) => boolean): number[] {
  const found = new Set<number>();
  const add = (pid: number): void => {
    if (found.has(pid)) return;
    found.add(pid);
    for (const child of all) if (child.parent === pid) add(child.pid);
  };
  for (const each of all) if (!found.has(each.pid) && isRoot(each)) add(each.pid);
  return [...found];
}

/**
 * Pauses processes with SIGSTOP. Scans again until it finds no new process, because running processes may start others.
 * @param pause sends that signal to one process
 */
export function freezeProcesses(find: FindProcesses, pause: (pid: number) => void): number[] {
  const frozen = new Set<number>();
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const others = find([...frozen]).filter((pid) => !frozen.has(pid));
    if (others.length === 0) break;
    for (const pid of others) {
      pause(pid);
      frozen.add(pid);
    }
  }
  return [...frozen];
}

/** Kills processes, and those that they start meanwhile. Skips the processes of other users. */
export function killProcesses(find: FindProcesses): void {
  for (const pid of freezeProcesses(find, (each) => trySignal(each, 'SIGSTOP'))) trySignal(pid, 'SIGKILL');
}

/** Sends SIGTERM to processes, and kills those that are left after `STOP_GRACE_MS`. Skips the processes of other users. */
export async function stopProcesses(find: FindProcesses, clock: Clock): Promise<void> {
  let left = find([]);
  if (left.length === 0) return;
  terminate(left);
  const haveEnded = await poll(clock, { intervalMs: STOP_POLL_MS, timeoutMs: STOP_GRACE_MS }, () => {
    left = find(left);
    return left.length === 0;
  });
  if (haveEnded !== true) killProcesses((seen) => find([...left, ...seen]));
}

/** Like `stopProcesses`, but blocks the thread. */
export function stopProcessesSync(find: FindProcesses): void {
  let left = find([]);
  terminate(left);
  for (let waitedMs = 0; left.length > 0 && waitedMs < STOP_GRACE_MS; waitedMs += STOP_POLL_MS) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STOP_POLL_MS);
    left = find(left);
  }
  if (left.length > 0) killProcesses((seen) => find([...left, ...seen]));
}

function terminate(pids: readonly number[]): void {
  // A paused process handles SIGTERM only after SIGCONT.
  for (const name of ['SIGTERM', 'SIGCONT'] as const) for (const pid of pids) trySignal(pid, name);
}

function trySignal(pid: number, name: NodeJS.Signals): void {
  attempt(() => process.kill(pid, name));
}
