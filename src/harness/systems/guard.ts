// Makes sure that programs end with the harness, even if it is killed.

import { type ChildProcess, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { entryPoint } from '../../runtime/entry-point.ts';
import { startTimeOf } from '../../runtime/process-identity.ts';
import type { Guarded } from './guard-program.ts';
import type { Family } from './process-family.ts';

export class Guard {
  readonly #process: ChildProcess;

  constructor() {
    const program = fileURLToPath(entryPoint(new URL('./guard-program.ts', import.meta.url), import.meta.url));
    // Detached, because the harness's process group may be killed.
    this.#process = spawn(process.execPath, [program], { stdio: ['pipe', 'ignore', 'inherit'], detached: true });
    this.#process.stdin?.on('error', () => {});
  }

  /** Resolves when it is certain that the family will die with this process. */
  watch(family: Family & { readonly root: number }): Promise<void> {
    return this.#tell({ ...family, startTime: startTimeOf(family.root) ?? 0 });
  }

  /** If this process is killed, removes everything it created in the Docker engine. */
  watchEngine(): Promise<void> {
    return this.#tell({ engine: true });
  }

  /** Runs a command if this process is killed. */
  watchCommand(command: readonly string[]): Promise<void> {
    return this.#tell({ command });
  }

  /** Kills all remaining families. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#process.exitCode !== null || this.#process.signalCode !== null) return resolve();
      this.#process.once('close', () => resolve());
      // The harness itself has cleaned up the engine.
      this.#process.stdin?.end(`${JSON.stringify({ closed: true } satisfies Guarded)}\n`);
    });
  }

  #tell(guarded: Guarded): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#process.stdin?.write(`${JSON.stringify(guarded)}\n`, (error) => (error ? reject(error) : resolve()));
    });
  }
}
