// Makes sure that programs end with the harness, even if it is killed.

import { sourcePath } from '../../../runtime/package-files.ts';
import { startTimeOf } from '../../../runtime/process-identity.ts';
import { type Program, startProgram } from '../../../runtime/program.ts';
import type { Guarded } from './guard-program.ts';
import type { Family } from './process-family.ts';

export class Guard {
  readonly #program: Program;

  /** @param variables added to the environment of the guard process */
  constructor(variables: Readonly<Record<string, string>> = {}) {
    const program = sourcePath('harness/systems/members/guard-program.ts');
    // The guard process is detached, so that it survives if the harness's process group is killed.
    this.#program = startProgram([process.execPath, program], {
      stdio: ['pipe', 'ignore', 'inherit'],
      detached: true,
      env: { ...process.env, ...variables },
    });
  }

  /**
   * Registers a program's processes, so that the guard process kills them when this process ends. Resolves once the registration
   * is certain to reach the guard process.
   * @param ended resolves when the root process is gone. From then on, the processes are found only by their `MARK` variable.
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

  /**
   * Makes the guard process remove this harness's Docker resources if the harness is killed.
   * @param harness the result of `thisHarness()`
   */
  watchEngine(harness: string): Promise<void> {
    return this.#tell({ harness });
  }

  /** Makes the guard process remove the switch of borrowed containers if the harness is killed. */
  watchSwitch(owner: string): Promise<void> {
    return this.#tell({ switchOwner: owner });
  }

  /** Says whether a fault holds a borrowed container down. If the harness is killed then, the guard process brings it back. */
  watchContainer(id: string, state: 'up' | 'down'): Promise<void> {
    return this.#tell({ container: id, state });
  }

  /** Kills all registered processes that still run, and waits for the guard process to exit. */
  async close(): Promise<void> {
    // `closed` tells the guard process to skip the Docker cleanup, which the harness has done itself.
    this.#program.child.stdin?.end(`${JSON.stringify({ closed: true } satisfies Guarded)}\n`);
    await this.#program.ended;
  }

  #tell(guarded: Guarded): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#program.child.stdin?.write(`${JSON.stringify(guarded)}\n`, (error) => (error ? reject(error) : resolve()));
    });
  }
}
