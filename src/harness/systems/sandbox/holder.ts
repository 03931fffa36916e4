// A shell that holds the namespaces of a sandbox, and runs the commands that set them up. An ordinary user loses the right to such
// commands on entering the namespaces. The shell and the namespaces end when its input closes, so they never outlive this process.

import { readlinkSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { known } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { describeEnd, type Program, startProgram } from '../../../runtime/program.ts';
import { realPath } from '../../../runtime/real-path.ts';
import { quoteShellWord } from '../../../runtime/shell-word.ts';
import { RAISE_STEP_TIMEOUT, raisedTimeoutMs, STOP_GRACE_MS } from '../../../runtime/step-timeout.ts';
import { abortable, poll, withTimeout } from '../../../runtime/wait.ts';
import { widened } from '../members/find-program.ts';
import { signal } from '../members/process-family.ts';
import { isRoot, tool, unshareMounts } from '../namespaces/namespaces.ts';

/** A command of the holder has failed. The message has only the reason. */
export class HolderError extends Error {
  override readonly name = 'HolderError';
}

export interface HolderOptions {
  /** The namespaces beside that of mounts. */
  readonly namespaces: readonly ('--ipc' | '--net')[];
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
}

const END_OF_OUTPUT = 'windtunnel-status';
/** These commands take milliseconds, unless a network file system does not respond. */
const COMMAND_TIMEOUT_MS = 600_000;

/**
 * The first process of a PID namespace. It prints its id on the machine, gives the sandbox its own /proc, and then reaps orphans.
 * The kernel kills all processes of the namespace when it ends. Without `-c`, mount would make the path absolute, and so miss the
 * sandbox's root.
 */
const INIT = `read -r pid _ </proc/self/stat && mount -nct proc proc proc && echo "$pid" || exit
exec >/dev/null 2>&1
while :; do sleep 86400 & wait; done`;

export class Holder implements AsyncDisposable {
  readonly pid: number;
  readonly #options: HolderOptions;
  readonly #program: Program;
  readonly #lines: AsyncIterator<string>;
  #lastCommand: Promise<unknown> = Promise.resolve();
  #initPid: number | undefined;

  constructor(options: HolderOptions) {
    this.#options = options;
    const command = [...unshareMounts(), '--propagation=slave', ...options.namespaces, '/bin/sh'];
    const env = { PATH: widened(process.env['PATH']), LC_ALL: 'C' };
    this.#program = startProgram(command, { stdio: 'pipe', detached: true, env, cwd: '/' });
    const { pid, stdin, stdout } = this.#program.child;
    this.pid = known(pid, 'a probe has started unshare before');
    this.#lines = createInterface({ input: known(stdout ?? undefined, 'the output is piped') })[Symbol.asyncIterator]();
    stdin?.write("trap 'kill -KILL 0' EXIT PIPE\n");
  }

  get hasOwnProcesses(): boolean {
    return this.#initPid !== undefined;
  }

  /** Runs a shell script, after those of earlier calls. Resolves with its output. @throws HolderError */
  run(script: string): Promise<string> {
    const { clock, signal } = this.#options;
    const timeoutMs = raisedTimeoutMs(COMMAND_TIMEOUT_MS);
    const running = this.#lastCommand.then(() => this.#send(script));
    this.#lastCommand = running.catch(() => {});
    return withTimeout(clock, timeoutMs, signal === undefined ? running : abortable(running, signal), () => {
      throw new Error(`the sandbox was not ready after ${formatDuration(timeoutMs)}. ${RAISE_STEP_TIMEOUT}`);
    });
  }

  /** Makes the PID namespace. The holder's working directory must be the root of the sandbox. @throws HolderError */
  async separateProcesses(): Promise<void> {
    const output = await this.run(`echo "$(unshare --pid /bin/sh -c '/bin/sh -c "$0" &' ${quoteShellWord(INIT)} 2>&1)"`);
    if (!/^\d+$/.test(output)) throw new HolderError(output);
    this.#initPid = Number(output);
  }

  /** Returns the path by which this process reaches a path of the sandbox. */
  reach(path: string): string {
    return `/proc/${this.pid}/cwd${path}`;
  }

  /**
   * Returns the arguments that start a program in all namespaces, under the same process id. Only its children are in the PID
   * namespace.
   * @param sharesNetwork whether the program stays in this machine's network
   */
  enter(folder: string, sharesNetwork = false): string[] {
    const namespaces = this.#options.namespaces.filter((flag) => flag !== '--net' || !sharesNetwork);
    const processes = this.#initPid === undefined ? [] : [`--pid=/proc/${this.#initPid}/ns/pid`, '--no-fork'];
    // nsenter opens the folder before it enters, so the plain path, or an absolute link in it, would lead to the original.
    return this.#enter(['--mount', ...namespaces, ...processes, `--wd=${this.reach(realPath(folder))}`]);
  }

  /** Returns the arguments that start a program of Windtunnel in the network alone. */
  enterNetwork(): string[] {
    return this.#enter(['--net']);
  }

  /** Kills all processes of the PID namespace. */
  async [Symbol.asyncDispose](): Promise<void> {
    const initPid = this.#initPid;
    this.#initPid = undefined;
    const hasLeft = (): boolean => attempt(() => readlinkSync(`/proc/${initPid}/ns/mnt`)) === undefined;
    // The last process in the namespace syncs the overlays. That must be the holder, whose end can be awaited.
    if (initPid !== undefined && this.#isRunning) {
      signal(initPid, 'SIGKILL');
      await poll(this.#options.clock, { intervalMs: 1, timeoutMs: STOP_GRACE_MS }, hasLeft);
    }
    if (this.#isRunning) signal(-this.pid, 'SIGKILL');
    await this.#program.ended;
  }

  get #isRunning(): boolean {
    const { exitCode, signalCode } = this.#program.child;
    return exitCode === null && signalCode === null;
  }

  #enter(flags: readonly string[]): string[] {
    return [tool('nsenter'), `--target=${this.pid}`, ...(isRoot() ? [] : ['--user', '--preserve-credentials']), ...flags, '--'];
  }

  async #send(script: string): Promise<string> {
    this.#program.child.stdin?.write(`{\n${script}\n} 2>&1 </dev/null; printf '\\n${END_OF_OUTPUT} %d\\n' $?\n`);
    const lines: string[] = [];
    for (let next = await this.#lines.next(); next.done !== true; next = await this.#lines.next()) {
      if (next.value === `${END_OF_OUTPUT} 0`) return lines.join('\n').trim();
      if (next.value.startsWith(END_OF_OUTPUT)) throw new HolderError(lines.join('\n').trim());
      lines.push(next.value);
    }
    const end = await this.#program.ended;
    throw new HolderError(this.#program.stderrTail() || describeEnd(end));
  }
}
