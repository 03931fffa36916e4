// The ProcessHandle of a process that another program started.

import { closeSync, openSync, statSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { isPidInUse, isRunning, startTimeOf, startWallTimeOf } from '../../../runtime/process-identity.ts';
import { describeEnd, startProgram } from '../../../runtime/program.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';
import { poll } from '../../../runtime/wait.ts';
import { LaunchError } from '../running-system.ts';
import { sayCut } from '../members/log-file.ts';
import { type Family, killFamily, membersOfFamily } from '../members/process-family.ts';
import { isStopped, type PausedProcess, pauseProcess } from '../members/process-pause.ts';
import type { ProcessEnd, ProcessHandle, StopSignal } from '../members/process-handle.ts';

/**
 * Interval at which the process is checked for an exit. Polling is needed, because the kernel reports an exit only to the
 * process's parent.
 */
const POLL_INTERVAL_MS = 10;

export class FoundProcess implements ProcessHandle {
  readonly stdin = new PassThrough();
  /** `stdout` and `stderr` stay empty, because the harness did not start the process and cannot read its output. */
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  readonly ended: Promise<ProcessEnd>;
  readonly #pid: number;
  readonly #startTime: number;
  readonly #clock: Clock;
  readonly #left = new AbortController();
  #signal: string | null = null;

  /** Starts to watch the process. @throws LaunchError if there is no such process, or if it is an ancestor of this process */
  constructor(pid: number, clock: Clock) {
    this.#pid = pid;
    this.#clock = clock;
    this.#startTime = startTimeOf(pid) ?? 0;
    if (!isRunning(pid, this.#startTime))
      throw new LaunchError(
        `there is no process ${pid}. Start the service, and give its current process id or PID file in the option \`processes\` of external()`,
      );
    if (membersOfFamily({ root: pid }).includes(process.pid))
      throw new LaunchError(
        `process ${pid} cannot be the target of faults: it started this run, so killing or pausing it would affect the run too. Name the process of the service itself in the option \`processes\` of external()`,
      );
    this.ended = this.#end();
  }

  get family(): Family {
    return { root: this.#pid };
  }

  kill(signal: StopSignal | 'SIGKILL'): void {
    if (!this.#isThere) return;
    this.#signal = signal;
    if (signal === 'SIGKILL') killFamily({ root: this.#pid });
    else process.kill(this.#pid, signal);
  }

  pause(): Promise<PausedProcess> {
    return pauseProcess({ root: this.#pid }, this.#clock);
  }

  isPaused(): Promise<boolean> {
    return Promise.resolve(this.#isThere && isStopped(this.#pid));
  }

  /** Stops watching. After that, `ended` never settles. */
  leave(): void {
    this.#left.abort();
  }

  get #isThere(): boolean {
    return isRunning(this.#pid, this.#startTime);
  }

  /** Without /proc, `#isThere` starts `ps`. That is too costly for every poll, until a signal may have left a zombie. */
  get #hasEnded(): boolean {
    return process.platform === 'linux' || this.#signal !== null ? !this.#isThere : !isPidInUse(this.#pid);
  }

  async #end(): Promise<ProcessEnd> {
    const { signal } = this.#left;
    // `poll` rejects only after `leave`, and then `ended` must never settle.
    await poll(this.#clock, { intervalMs: POLL_INTERVAL_MS, signal }, () => this.#hasEnded).catch(
      () => new Promise<never>(() => {}),
    );
    this.stdout.end();
    this.stderr.end();
    return { code: null, signal: this.#signal };
  }
}

/** Reads a PID file. Undefined if it contains no process id. */
export function pidIn(file: string): number | undefined {
  const pid = Number(/^\s*(\d+)/.exec(attempt(() => readSavedTextSync(file)) ?? '')?.[1]);
  return pid > 1 ? pid : undefined;
}

/** Tolerance when comparing a PID file's time with a process's start. File times are coarse, and the clock may step. */
const SLACK_MS = 5_000;

/**
 * Whether a process began after its PID file was written. If so, the PID was reused, and the file refers to an earlier process.
 */
export function isNewerThan(file: string, pid: number, clock: Clock): boolean {
  const startedWallMs = startWallTimeOf(pid, clock.wallTime());
  return startedWallMs !== undefined && startedWallMs > statSync(file).mtimeMs + SLACK_MS;
}

export interface StartedForGood {
  /** The program's process ID. Undefined if it did not start. */
  readonly pid: number | undefined;
  /** Reason why the program did not start or failed, if any. */
  readonly problem: LaunchError | undefined;
}

/** Starts a program that outlives this process. @param logFile receives its output */
export function startForGood(
  args: readonly string[],
  { folder, logFile }: { readonly folder: string; readonly logFile: string },
): StartedForGood {
  const log = outputTo(logFile);
  const { child, ended } = startProgram(args, { cwd: folder, stdio: ['ignore', log, log], detached: true });
  if (log !== 'ignore') closeSync(log);
  child.unref();
  let problem: LaunchError | undefined;
  const command = `'${args.join(' ')}'`;
  void ended.then((end) => {
    if (end.startError !== undefined) problem = new LaunchError(`${command} ${describeEnd(end)}`);
    else if (end.code !== 0) problem = new LaunchError(`${command} ended with ${describeEnd(end)}; see ${logFile}`);
  });
  return {
    pid: child.pid,
    get problem() {
      return problem;
    },
  };
}

/** Opens the log for a program's output. If that fails, the output is dropped, so that a full disk does not prevent a restart. */
function outputTo(logFile: string): number | 'ignore' {
  try {
    return openSync(logFile, 'a');
  } catch (error) {
    sayCut(`the log ${logFile} cannot be written (${errorMessage(error)})`);
    return 'ignore';
  }
}
