// Starts other programs, with one set of rules for signals, limits and error output. No shell is
// involved, so arguments stay text.

import { type ChildProcess, spawn, type SpawnOptions, spawnSync } from 'node:child_process';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { onAbort } from './abort.ts';
import { attempt } from './attempt.ts';
import { systemClock } from './clock.ts';
import { formatDuration } from './duration.ts';
import { findTrees, killProcesses, listFromProc, stopProcesses, type TreeProcess } from './process-tree.ts';
import { LONG_STEP_MS, RAISE_STEP_TIMEOUT, raisedTimeoutMs } from './step-timeout.ts';
import { withTimeout } from './wait.ts';

/** A program and its arguments. */
export type CommandLine = readonly string[];

export interface ProgramEnd {
  readonly code: number | null;
  readonly signal: string | null;
  /** Set if the program could not be started. Its `code` is 'ENOENT' if the program is missing. */
  readonly startError?: NodeJS.ErrnoException;
}

export interface StartOptions extends Pick<SpawnOptions, 'cwd' | 'uid' | 'gid' | 'serialization'> {
  /** The whole environment. Default: that of this process. */
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** Default: no input and no output, and stderr goes to `stderrTail`. */
  readonly stdio?: SpawnOptions['stdio'];
  /** Whether the caller reads a piped stderr itself. `stderrTail` is then empty. */
  readonly readsStderr?: boolean;
  /** Gives the program its own process group, which Ctrl-C in a terminal does not reach. */
  readonly detached?: boolean;
  /** When this signal is aborted, even before the start, the program is stopped as by `stop`. */
  readonly signal?: AbortSignal | undefined;
}

export interface Program {
  readonly child: ChildProcess;
  /** Resolves when the program has exited and its output has arrived. Output that is unread 2 s after the exit is lost. Never rejects. */
  readonly ended: Promise<ProgramEnd>;
  /** Returns the last 2,000 characters of stderr so far, trimmed. */
  stderrTail(): string;
  /**
   * Sends SIGTERM to the program and its descendants, and kills those that are left after the grace period. Resolves like `ended`,
   * which then waits for all of them.
   * @param stopAll does that in another way, such as one that finds more processes
   */
  readonly stop: (stopAll?: () => Promise<void>) => Promise<ProgramEnd>;
  /** Kills the program and its descendants at once. */
  readonly kill: () => void;
}

export interface RunOptions extends Pick<StartOptions, 'cwd' | 'env' | 'detached' | 'signal'> {
  /** Text for stdin. Default: none. */
  readonly input?: string;
  /** After this time the program and its descendants are killed. Default: two hours, which --step-timeout can raise. */
  readonly timeoutMs?: number;
  /** Receives each line of stdout and stderr while the program runs. */
  readonly onLine?: ((line: string) => void) | undefined;
}

const TAIL_LENGTH = 2_000;
const MAX_OUTPUT_BYTES = 64 * 2 ** 20;
/** How long to wait for output after the exit, because a descendant may keep the pipes open forever. */
const OUTPUT_GRACE_MS = 2_000;

/** The error for a program that did not start, or did not exit with 0. The message ends with the tail of its output. */
export class ProgramError extends Error {
  override readonly name = 'ProgramError';
  readonly end: ProgramEnd;
  readonly stdout: string;
  readonly stderr: string;
  /** The message without the program's name. */
  readonly reason: string;

  /** @param limit says which limit the program exceeded, if it was killed for that */
  constructor([program = '']: CommandLine, end: ProgramEnd, stdout: string, stderr: string, limit?: string) {
    const reason = limit ?? ((stderr.trim() || stdout.trim()).slice(-TAIL_LENGTH) || describeEnd(end));
    super(`${basename(program)} failed: ${reason}`, { cause: end.startError });
    this.end = end;
    this.stdout = stdout;
    this.stderr = stderr;
    this.reason = reason;
  }
}

/** Describes how a program ended, such as 'exit code 1', 'SIGKILL' or 'could not be started: spawn git ENOENT'. */
export function describeEnd({ code, signal, startError }: ProgramEnd): string {
  return startError === undefined ? (signal ?? `exit code ${code}`) : `could not be started: ${startError.message}`;
}

/** Starts a program with which the caller communicates, or which keeps running. */
export function startProgram([program = '', ...args]: CommandLine, options: StartOptions = {}): Program {
  const { stdio = ['ignore', 'ignore', 'pipe'], readsStderr = false, signal, ...rest } = options;
  const child = spawn(program, args, { ...rest, stdio });
  // Writing to a program that has exited fails with EPIPE. `ended` reports the cause.
  child.stdin?.on('error', () => {});
  let tail = '';
  if (!readsStderr) child.stderr?.setEncoding('utf8').on('data', (text: string) => (tail = (tail + text).slice(-TAIL_LENGTH)));
  const findTree = (seen: readonly number[]): number[] => {
    // After the exit, another process may get the program's id.
    const root = child.exitCode === null && child.signalCode === null ? child.pid : undefined;
    return findTrees(listProcesses(), ({ pid, group }) => pid === root || group === root || seen.includes(pid));
  };
  let stopping: Promise<void> | undefined;
  let hasEnded = false;
  const kill = (): void => {
    attempt(() => killProcesses(findTree));
    child.kill('SIGKILL');
  };
  const beginStop = (stopAll = () => stopProcesses(findTree, systemClock)): void => {
    // The list of processes needs `ps` outside Linux, which may fail.
    if (!hasEnded) stopping ??= stopAll().catch(kill);
  };
  const abort = (): void => beginStop();
  if (signal?.aborted) abort();
  const stopListening = signal && onAbort(signal, abort);
  const ended = waitForEnd(child, () => stopping).finally(() => {
    hasEnded = true;
    stopListening?.();
  });
  const stop: Program['stop'] = (stopAll) => {
    beginStop(stopAll);
    return ended;
  };
  return { child, ended, stderrTail: () => tail.trim(), stop, kill };
}

/** Returns all processes of this machine, except zombies. */
export function listProcesses(): TreeProcess[] {
  if (process.platform === 'linux') return listFromProc();
  const listing = runProgramSync(['ps', '-A', '-o', 'pid=', '-o', 'ppid=', '-o', 'pgid=', '-o', 'state=']);
  return Array.from(listing.matchAll(/^ *(\d+) +(\d+) +(\d+) +[^Z\s]/gm), ([, pid, parent, group]) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
  }));
}

/** Waits for the exit and the output. It does not use the event 'close', which Node never emits after `child.disconnect()`. */
async function waitForEnd(child: ChildProcess, stopping: () => Promise<void> | undefined): Promise<ProgramEnd> {
  const outputs = child.stdio.slice(1).flatMap((pipe) => pipe ?? []);
  const allRead = Promise.all([
    ...outputs.map((pipe) => new Promise((resolve) => pipe.once('close', resolve))),
    child.connected && new Promise((resolve) => child.once('disconnect', resolve)),
  ]);
  const end = await new Promise<ProgramEnd>((resolve) => {
    // Ignore errors after the start. They come from sending a signal or a message to a program that has exited.
    child.on('error', (startError) => child.pid === undefined && resolve({ code: null, signal: null, startError }));
    child.once('exit', (code, signal) => resolve({ code, signal }));
  });
  if (end.startError !== undefined) return end;
  // Descendants may still write to the pipes in their grace period.
  await stopping();
  await withTimeout(systemClock, OUTPUT_GRACE_MS, allRead, async () => {
    // One more turn of the event loop reads what has arrived while this process was stalled.
    await new Promise<void>((resolve) => systemClock.scheduleImmediate(resolve));
    for (const pipe of outputs) pipe.destroy();
  });
  return end;
}

/**
 * Runs a program to its end, and resolves with its stdout.
 * @throws ProgramError, or the reason of an aborted `signal` after the program has exited
 */
export async function runProgram(
  command: CommandLine,
  { input, onLine, timeoutMs: givenMs, ...options }: RunOptions = {},
): Promise<string> {
  options.signal?.throwIfAborted();
  const stdio = [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'] as const;
  const timeoutMs = givenMs ?? raisedTimeoutMs(LONG_STEP_MS);
  const program = startProgram(command, { ...options, stdio: [...stdio], readsStderr: true });
  const { child, ended } = program;
  child.stdin?.end(input);
  let limit: string | undefined;
  const exceed = (reason: string): void => {
    if (limit === undefined) program.kill();
    limit ??= reason;
  };
  let bytes = 0;
  const outputs = [child.stdout, child.stderr].map((stream) => {
    const chunks: Buffer[] = [];
    stream?.on('data', (chunk: Buffer) => ((bytes += chunk.length) > MAX_OUTPUT_BYTES ? exceed(TOO_MUCH) : chunks.push(chunk)));
    if (stream && onLine) createInterface({ input: stream }).on('line', onLine);
    return chunks;
  });
  const cancel = systemClock.schedule(timeoutMs, () => exceed(tooSlow(timeoutMs, givenMs === undefined)));
  const end = await ended.finally(cancel);
  const [stdout = '', stderr = ''] = outputs.map((chunks) => Buffer.concat(chunks).toString());
  if (end.code === 0 && bytes <= MAX_OUTPUT_BYTES) return stdout;
  options.signal?.throwIfAborted();
  throw new ProgramError(command, end, stdout, stderr, limit);
}

/** Like `runProgram`, but blocks the thread. @throws ProgramError */
export function runProgramSync(command: CommandLine, options: Omit<RunOptions, 'signal' | 'detached' | 'onLine'> = {}): string {
  const [program = '', ...args] = command;
  const { timeoutMs, ...rest } = options;
  const timeout = timeoutMs ?? raisedTimeoutMs(LONG_STEP_MS);
  const result = spawnSync(program, args, {
    ...rest,
    timeout,
    killSignal: 'SIGKILL',
    maxBuffer: MAX_OUTPUT_BYTES,
    encoding: 'utf8',
  });
  const error: NodeJS.ErrnoException | undefined = result.error;
  if (result.status === 0 && error?.code !== 'ENOBUFS') return result.stdout;
  const limit =
    error?.code === 'ETIMEDOUT' ? tooSlow(timeout, timeoutMs === undefined) : error?.code === 'ENOBUFS' ? TOO_MUCH : undefined;
  const end = { code: result.status, signal: result.signal, ...(error !== undefined && !result.pid && { startError: error }) };
  throw new ProgramError(command, end, result.stdout ?? '', result.stderr ?? '', limit);
}

const TOO_MUCH = `it printed more than ${MAX_OUTPUT_BYTES / 2 ** 20} MiB`;

function tooSlow(timeoutMs: number, isDefault: boolean): string {
  return `it took longer than ${formatDuration(timeoutMs)}${isDefault ? `. ${RAISE_STEP_TIMEOUT}` : ''}`;
}
