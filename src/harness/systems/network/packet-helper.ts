// A small Node program in another network namespace, which ends when its channel closes.

import { type ChildProcess, spawn } from 'node:child_process';
import { LaunchError } from '../running-system.ts';

export class Helper {
  readonly process: ChildProcess;
  /** Resolves with the reason, when the program has ended. */
  readonly ended: Promise<string>;
  readonly #name: string;

  constructor(name: string, [program, ...words]: readonly [string, ...string[]]) {
    this.#name = name;
    // Detached, so that Ctrl-C leaves it to the run to end the faults in order.
    this.process = spawn(program, words, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'], detached: true });
    let said = '';
    this.process.stderr?.on('data', (text: Buffer) => (said += text.toString()));
    this.ended = new Promise((resolve) => {
      this.process.on('error', ({ message }) => resolve(message));
      this.process.once('close', (code, signal) => resolve(said.trim() || (signal ?? `exit code ${code}`)));
    });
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
