// Pauses processes with SIGSTOP, and makes sure that they are resumed if the harness dies. A stopped process cannot notice that
// its parent has exited.

import type { Clock } from '../../../runtime/clock.ts';
import { isRunning } from '../../../runtime/process-identity.ts';
import { readProcessStat } from '../../../runtime/process-stat.ts';
import { startProgram } from '../../../runtime/program.ts';
import { poll } from '../../../runtime/wait.ts';
import { LaunchError } from '../running-system.ts';
import { childrenOf, type Family, freeze } from './process-family.ts';
import { listWithPs } from './ps.ts';

const PATIENCE_MS = 5_000;

export interface PausedProcess {
  resume(): Promise<void>;
}

/** Reads process ids, and resumes those processes when its input closes. */
const GUARD = 'while read -r pid; do pids="$pids $pid"; done; kill -CONT $pids';

/**
 * Starts a shell in its own session. The shell resumes the added processes when its input closes. The input closes when `resume`
 * is called, or when this process dies.
 */
export function startResumeGuard(): PausedProcess & { readonly add: (pid: number) => void } {
  const { child, ended } = startProgram(['/bin/sh', '-c', GUARD], { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  return {
    add: (pid) => void child.stdin?.write(`${pid}\n`),
    async resume() {
      child.stdin?.end();
      await ended;
    },
  };
}

/** Stops a process and its descendants. @throws LaunchError if they do not stop */
export async function pauseProcess(family: Family, clock: Clock): Promise<PausedProcess> {
  const guard = startResumeGuard();
  const paused = freeze(family, guard.add);
  const running = () => paused.filter((pid) => isRunning(pid, 0) && stateOf(pid) !== undefined && !isStopped(pid));
  const resume = async () => {
    await guard.resume();
    await until(clock, () => !paused.some(isStopped), `process ${family.root} did not resume after SIGCONT`);
  };
  try {
    await until(clock, () => running().length === 0, `process ${family.root} did not stop after SIGSTOP`);
  } catch (error) {
    await resume();
    throw error;
  }
  return { resume };
}

/**
 * Whether a process is stopped, according to proc_pid_stat(5) or `ps`. False if its state cannot be read. After vfork(2), a process waits in
 * state D until its child runs a program. While that child is stopped, the parent stays in D and never shows T.
 */
export function isStopped(pid: number): boolean {
  const state = stateOf(pid);
  return state === 'T' || (state === 'D' && childrenOf(pid).some((child) => stateOf(child) === 'T'));
}

function stateOf(pid: number): string | undefined {
  if (process.platform !== 'linux') return listWithPs().find((each) => each.pid === pid)?.state;
  return readProcessStat(pid)?.state;
}

async function until(clock: Clock, holds: () => boolean, otherwise: string): Promise<void> {
  if (!(await poll(clock, { intervalMs: 2, timeoutMs: PATIENCE_MS }, holds))) throw new LaunchError(otherwise);
}
