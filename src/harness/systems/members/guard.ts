// Makes sure that programs end with the harness, even if it is killed.

import { fileURLToPath } from 'node:url';
import { entryPoint } from '../../../runtime/entry-point.ts';
import { startTimeOf } from '../../../runtime/process-identity.ts';
import { type Program, startProgram } from '../../../runtime/program.ts';
import type { Guarded } from './guard-program.ts';
import type { Family } from './process-family.ts';

export class Guard {
  readonly #program: Program;

  constructor() {
    const program = fileURLToPath(entryPoint(new URL('./guard-program.ts', import.meta.url), import.meta.url));
    // The guard is detached, because the harness's process group may be killed.
    this.#program = startProgram([process.execPath, program], { stdio: ['pipe', 'ignore', 'inherit'], detached: true });
  }

  /**
   * Resolves when it is certain that the family will die with this process.
   * @param ended resolves when its first process is gone. From then on, only the mark counts.
   */
  watch(family: Family & { readonly root: number }, ended: Promise<unknown>): Promise<void> {
    const { root } = family;
    void ended.then(() => this.#tell({ ended: root })).catch(() => {});
    return this.#tell({ ...family, startTime: startTimeOf(root) ?? 0 });
  }

  /** Kills the processes with this value of `MARK` when this process ends. */
  watchMark(mark: string): Promise<void> {
    return this.#tell({ mark, startTime: 0 });
  }

  /** If this process is killed, removes what it made in the engine. @param harness `thisHarness()` */
  watchEngine(harness: string): Promise<void> {
    return this.#tell({ harness });
  }

  /** Kills all remaining families. */
  async close(): Promise<void> {
    // The harness itself has cleaned up the engine.
    this.#program.child.stdin?.end(`${JSON.stringify({ closed: true } satisfies Guarded)}\n`);
    await this.#program.ended;
  }

  #tell(guarded: Guarded): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#program.child.stdin?.write(`${JSON.stringify(guarded)}\n`, (error) => (error ? reject(error) : resolve()));
    });
  }
}
