// Starts and controls a child process that runs benchmarks (benchmark-program.ts).

import type { Clock } from '../../../../runtime/clock.ts';
import { sourcePath } from '../../../../runtime/package-files.ts';
import { describeEnd, type Program } from '../../../../runtime/program.ts';
import { RAISE_STEP_TIMEOUT, raisedTimeoutMs } from '../../../../runtime/step-timeout.ts';
import { pathForTree } from '../../../../runtime/tree-path.ts';
import { explainInTree, startInTree } from '../../../../runtime/tree-programs.ts';
import { NODE_FLAGS } from '../../../benchmarks/micro/load.ts';
import { moveToCore, pinned } from '../cores.ts';
import { ExperimentError } from '../../../compare/rounds/experiment.ts';
import type { BenchmarkReply, BenchmarkCommand } from './benchmark-protocol.ts';

/** A benchmark threw, or its process exited or stopped responding. The message names the side. */
export class BenchmarkProcessError extends ExperimentError {
  override readonly name = 'BenchmarkProcessError';
}

/** The settings in which a variant of a sweep differs from the others. */
export interface SideSettings {
  /** Added to the environment. */
  readonly variables?: Readonly<Record<string, string>> | undefined;
  /** The path of the program that runs the benchmark. Default: our own Node. */
  readonly node?: string | undefined;
}

export interface BenchmarkProcessOptions extends SideSettings {
  readonly side: string;
  readonly folder: string;
  /** Root of the user's checkout. The process refuses to load modules from there, because they may not match the commit. */
  readonly checkout?: string | undefined;
  readonly core: number | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Time limit for the reply to a command. Preparing a suite may take seconds; all other commands take much less. */
const ANSWER_LIMIT_MS = 60_000;

/** Time to close the suite before the process is killed. */
const CLOSE_LIMIT_MS = 5_000;

export class BenchmarkProcess {
  readonly #options: BenchmarkProcessOptions;
  readonly #child: Program['child'];
  readonly #stop: Program['stop'];
  readonly #exited: Promise<void>;
  #pending: PromiseWithResolvers<BenchmarkReply> | undefined;
  #end: BenchmarkProcessError | undefined;

  constructor(options: BenchmarkProcessOptions) {
    this.#options = options;
    const source = sourcePath('harness/gate/subjects/benchmarks/benchmark-program.ts');
    const command = pinned(options.core, [
      options.node ?? process.execPath,
      ...NODE_FLAGS,
      source,
      options.folder,
      ...(options.checkout === undefined ? [] : [options.checkout]),
    ]);
    const program = startInTree(command, {
      cwd: options.folder,
      env: { ...process.env, PATH: pathForTree(options.folder, options.checkout), ...options.variables },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      // Use a separate process group, so that Ctrl-C in a terminal does not kill the child before it has closed the suite.
      detached: true,
    });
    this.#child = program.child;
    this.#stop = program.stop;
    this.#child.on('message', (answer) => this.#settle((pending) => pending.resolve(answer as BenchmarkReply)));
    this.#exited = program.ended.then((end) => {
      const how = end.startError === undefined ? `ended (${describeEnd(end)})` : describeEnd(end);
      const stderr = program.stderrTail();
      const obstacles = explainInTree(options.folder, stderr);
      this.#end = new BenchmarkProcessError(`the process of ${options.side} ${how}${stderr && `: ${stderr}`}${obstacles}`);
      this.#settle((pending) => pending.reject(this.#end));
    });
  }

  /** Whether the process can take a command. False after it has exited, or while a command has no reply. */
  get isAlive(): boolean {
    return this.#end === undefined && this.#pending === undefined;
  }

  /**
   * Sends a command and waits for the reply. Calls must not overlap.
   * @throws BenchmarkProcessError, or the signal's reason
   */
  async ask<T extends BenchmarkReply['is']>(
    command: BenchmarkCommand,
    ...expected: T[]
  ): Promise<Extract<BenchmarkReply, { is: T }>> {
    const { signal, side, folder } = this.#options;
    signal.throwIfAborted();
    const answer = await this.#exchange(
      command,
      raisedTimeoutMs(ANSWER_LIMIT_MS * ('names' in command ? command.names.length : 1)),
    );
    if (expected.includes(answer.is as T)) return answer as Extract<BenchmarkReply, { is: T }>;
    if (answer.is === 'failed')
      throw new BenchmarkProcessError(`in ${side}: ${answer.error}${explainInTree(folder, answer.error)}`);
    throw new BenchmarkProcessError(`the process of ${side} replied '${answer.is}' to '${command.do}'`);
  }

  async moveTo(core: number): Promise<void> {
    const { pid } = this.#child;
    if (this.#end !== undefined || pid === undefined) return;
    const problem = await moveToCore(pid, core);
    if (problem !== undefined && this.#end === undefined)
      throw new BenchmarkProcessError(`the process of ${this.#options.side} could not be moved to core ${core}: ${problem}`);
  }

  /** Closes the suite if possible. Resolves when the process and its descendants are gone, stopped if necessary. */
  async close(): Promise<void> {
    const idle = this.isAlive;
    if (idle) await this.#exchange({ do: 'close' }, CLOSE_LIMIT_MS).catch(() => {});
    const cancel = this.#options.clock.schedule(idle ? CLOSE_LIMIT_MS : 0, () => void this.#stop());
    await this.#exited;
    cancel();
  }

  async #exchange(command: BenchmarkCommand, limitMs: number): Promise<BenchmarkReply> {
    if (this.#end) throw this.#end;
    const { signal, clock, side } = this.#options;
    const pending = Promise.withResolvers<BenchmarkReply>();
    this.#pending = pending;
    const cancel = clock.schedule(limitMs, () =>
      pending.reject(
        new BenchmarkProcessError(
          `the process of ${side} did not respond to '${command.do}' within ${limitMs} ms. ${RAISE_STEP_TIMEOUT}`,
        ),
      ),
    );
    const onAbort = () => pending.reject(signal.reason);
    if (command.do !== 'close') signal.addEventListener('abort', onAbort, { once: true });
    try {
      this.#child.send(command);
      return await pending.promise;
    } finally {
      cancel();
      signal.removeEventListener('abort', onAbort);
    }
  }

  #settle(how: (pending: PromiseWithResolvers<BenchmarkReply>) => void): void {
    const pending = this.#pending;
    this.#pending = undefined;
    if (pending) how(pending);
  }
}
