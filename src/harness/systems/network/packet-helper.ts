// A small Node program in another network namespace, which ends when its channel closes.

import { type CommandLine, describeEnd, type Program, startProgram } from '../../../runtime/program.ts';
import { LaunchError } from '../running-system.ts';

export class Helper {
  readonly process: Program['child'];
  /** Resolves with the reason, when the program has ended. */
  readonly ended: Promise<string>;
  readonly #name: string;

  constructor(name: string, command: CommandLine) {
    this.#name = name;
    // Detached, so that Ctrl-C does not kill the helper before the run has undone its faults.
    const program = startProgram(command, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'], detached: true });
    this.process = program.child;
    this.ended = program.ended.then((end) => program.stderrTail() || describeEnd(end));
  }

  /** Resolves with the socket that comes with the next message, if any. @throws LaunchError */
  answer(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.process.once('message', (_, socket) => resolve(socket));
      void this.ended.then((why) => reject(new LaunchError(`${this.#name} has ended: ${why}`)));
    });
  }

  async stop(): Promise<void> {
    this.process.kill('SIGKILL');
    await this.ended;
  }
}
