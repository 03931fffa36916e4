// Runs a scenario in a child process. The child can enter its own namespaces, and shares no event loop, timers or modules with
// the parent. serve-order.ts is the child's side, and child-order.ts lists what the child can do.
//
// The child's input (the order) and its result are passed as files in a temporary folder, because an IPC channel would close when
// the child re-executes itself to enter namespaces. Output goes to a file too, because a program that the scenario starts could
// keep a pipe open forever.

import { closeSync, existsSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { onAbort } from '../../runtime/abort.ts';
import { attempt } from '../../runtime/attempt.ts';
import { type Clock, systemClock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { type CommandLine, describeEnd, type Program, type ProgramEnd, startProgram } from '../../runtime/program.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { onGraceOver } from '../../runtime/step-timeout.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { LastLines } from '../systems/members/output-lines.ts';
import { childrenOf, signal as sendSignal } from '../systems/members/process-family.ts';

/** Names of the files in the temporary folder. */
export const CHILD_FILES = { order: 'order', result: 'result', error: 'error', output: 'output' } as const;

/** 'capture' adds the stream to the outcome's `output`. 'inherit' passes it to the same stream of the parent. */
type OutputUse = 'capture' | 'inherit' | 'ignore';

export interface ChildRunOptions<Result> {
  readonly command: CommandLine;
  /** Whether `command` is a shell that only waits for the real child, which must get the signals. */
  readonly isWrapped?: boolean;
  /** Gets the temporary folder. Default: the machine's. */
  readonly parentFolder?: string;
  /**
   * The child's input: plain data, which it reads with `serveOrder`. If set, the path of the temporary folder
   * is added to `command` as the last argument.
   */
  readonly order?: object;
  /**
   * Reads the result after the child has ended. Returns undefined or throws if there is none.
   * Default: reads the result that `serveOrder` wrote.
   */
  readonly readResult?: (temporaryFolder: string) => Promise<Result | undefined>;
  /** Default: the folder of this process. */
  readonly cwd?: string | undefined;
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly stdout: OutputUse;
  readonly stderr: OutputUse;
  /** Keeps Ctrl-C in a terminal from reaching the child, so that the parent decides when to interrupt the child. */
  readonly detached?: boolean;
  /** Aborting sends SIGINT to the child. A signal that was aborted before the start has the same effect. */
  readonly signal?: AbortSignal | undefined;
  /** A child that still runs after `afterMs` gets SIGINT, and SIGKILL a minute later. Default: no limit. */
  readonly timeout?: { readonly clock: Clock; readonly afterMs: number };
  /**
   * Kills the child when this process exits, as after a second Ctrl-C, and a minute after `signal`. The run's guard process then
   * stops the members. Without this option, or if this process is killed, a child that got an `order` interrupts itself.
   */
  readonly killOnExit?: boolean;
  /**
   * Receives the child's IPC messages. Setting this option opens the IPC channel. The channel works only if the child does not
   * re-execute itself.
   */
  readonly onMessage?: (message: unknown) => void;
}

export type ChildOutcome<Result> = {
  readonly end: ProgramEnd;
  /** The last MiB of the captured streams. */
  readonly output: string;
  readonly timedOut: boolean;
} & (
  | { readonly result: Result; readonly problem?: undefined }
  /** `problem` says why there is no result. Known secrets are hidden in that text. */
  | { readonly result?: undefined; readonly problem: string }
);

export interface ChildRun<Result> {
  /** The child's process ID. Undefined if it could not be started. */
  readonly pid: number | undefined;
  /** Resolves when the child has ended and the temporary folder is removed, also if the child failed. */
  readonly outcome: Promise<ChildOutcome<Result>>;
  /** Sends a message through the channel that `onMessage` opened. Does nothing after the child has ended. */
  send(message: string): void;
}

const MAX_OUTPUT_BYTES = 2 ** 20;
/** Time for a child to stop its system after its timeout or an interruption. */
const STOP_LIMIT_MS = 60_000;

/** Starts the child at once. @throws if the order cannot be serialized, or the temporary folder cannot be written */
export function startChildRun<Result>(options: ChildRunOptions<Result>): ChildRun<Result> {
  const folder = makeTemporaryFolder('child', options.parentFolder);
  try {
    const program = startChild(folder, options);
    const { child } = program;
    if (options.onMessage !== undefined) child.on('message', options.onMessage);
    return {
      pid: child.pid,
      outcome: supervise(program, folder, options).finally(() => removeFolder(folder)),
      send: (message) => void (child.connected && child.send(message)),
    };
  } catch (error) {
    removeFolder(folder);
    throw error;
  }
}

function startChild(folder: string, options: ChildRunOptions<unknown>): Program {
  const { command, order, cwd, env, stdout, stderr, detached = false, onMessage } = options;
  if (order !== undefined) writeFileSync(join(folder, CHILD_FILES.order), serialize(order), { mode: 0o600 });
  const output = openSync(join(folder, CHILD_FILES.output), 'a');
  try {
    return startProgram(order === undefined ? command : [...command, folder], {
      cwd,
      env: { ...process.env, ...env },
      stdio: [
        // Nothing is written to this pipe. When it closes, the child knows that its parent is gone.
        order === undefined ? 'ignore' : 'pipe',
        stdout === 'capture' ? output : stdout,
        stderr === 'capture' ? output : stderr,
        ...(onMessage === undefined ? [] : (['ipc'] as const)),
      ],
      detached,
    });
  } finally {
    closeSync(output);
  }
}

async function supervise<Result>(
  { child, ended }: Program,
  folder: string,
  { timeout, signal, isWrapped = false, killOnExit = false, readResult = readServedResult<Result> }: ChildRunOptions<Result>,
): Promise<ChildOutcome<Result>> {
  const send = (name: 'SIGINT' | 'SIGKILL'): void => {
    const [wrapped] = isWrapped && child.pid !== undefined ? childrenOf(child.pid) : [];
    if (wrapped === undefined) child.kill(name);
    else sendSignal(wrapped, name);
  };
  // The child's guard process must survive it, to stop the members.
  const kill = (): void => send('SIGKILL');
  if (signal?.aborted === true) send('SIGINT');
  const stopListening = signal && onAbort(signal, () => send('SIGINT'));
  let timedOut = false;
  let cancelTimer = timeout?.clock.schedule(timeout.afterMs, () => {
    timedOut = true;
    send('SIGINT');
    cancelTimer = timeout.clock.schedule(STOP_LIMIT_MS, kill);
  });
  // A child whose main thread is blocked cannot handle SIGINT.
  const cancelKill = killOnExit && signal ? onGraceOver(timeout?.clock ?? systemClock, signal, STOP_LIMIT_MS, kill) : undefined;
  const onExit = (): void => {
    kill();
    removeFolder(folder);
  };
  if (killOnExit) process.once('exit', onExit);
  const end = await ended;
  stopListening?.();
  cancelTimer?.();
  cancelKill?.();
  process.off('exit', onExit);

  const output = await readTail(join(folder, CHILD_FILES.output));
  let readError = '';
  try {
    const result = await readResult(folder);
    if (result !== undefined) return { end, output, timedOut, result };
  } catch (error) {
    readError = errorMessage(error);
  }
  const thrown = await readFile(join(folder, CHILD_FILES.error), 'utf8').catch(() => undefined);
  const detail = lastLinesOf(output) || readError;
  const problem = thrown ?? `the run left no result (${describeEnd(end)})${detail && `: ${detail}`}`;
  return { end, output, timedOut, problem: hideSecrets(problem) };
}

async function readServedResult<Result>(folder: string): Promise<Result | undefined> {
  const file = join(folder, CHILD_FILES.result);
  return existsSync(file) ? (deserialize(await readFile(file)) as Result) : undefined;
}

/** Returns the last MiB of a file, or '' if the file is gone because the temporary folder was cleaned. */
async function readTail(path: string): Promise<string> {
  const file = await open(path).catch(() => undefined);
  if (file === undefined) return '';
  try {
    const { size } = await file.stat();
    const length = Math.min(size, MAX_OUTPUT_BYTES);
    const { buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
    return buffer.toString();
  } finally {
    await file.close();
  }
}

/**
 * Removes the folder. Errors are ignored, so that they do not hide the run's outcome. `windtunnel doctor --clean` removes what is
 * left.
 */
function removeFolder(folder: string): void {
  attempt(() => rmSync(folder, { recursive: true, force: true }));
}

function lastLinesOf(output: string): string {
  const lines = new LastLines();
  for (const line of output.split(/\r\n?|\n/)) lines.add(line);
  return lines.text;
}
