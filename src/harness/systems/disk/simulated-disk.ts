// A folder that can lose unsynced writes, be slow, be full, or fail. It works for any program.

import { realpath, stat } from 'node:fs/promises';
import { assert } from '../../../runtime/assert.ts';
import { LONGEST_TIMER_MS, systemClock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { sourcePath } from '../../../runtime/package-files.ts';
import { describeEnd, type Program, startProgram } from '../../../runtime/program.ts';
import type { Answer, Command, DiskSettings } from './messages.ts';
import { detachMount } from './mount-commands.ts';
import { type DiskCounts, DiskError, type DiskFaults, type DiskLoss, type DiskModel } from './vocabulary.ts';

const UNMOUNT_TIMEOUT_MS = 30_000;

export interface DiskOptions {
  /** An existing folder. Its files stay in it, and count as durable. */
  readonly folder: string;
  /** Rules for what survives a power failure. Default `ext4`. */
  readonly model?: DiskModel | undefined;
  /** Duration of an fsync that has something to write. Default 1. */
  readonly fsyncMs?: number | undefined;
  /** Called once if the disk fails after it was mounted. The programs' behaviour after that must not be judged. */
  readonly onFailure: (error: DiskError) => void;
}

/** A mounted simulated disk. Once it has failed, every method but `unmount` rejects with the same `DiskError`. */
export class SimulatedDisk {
  readonly #folder: string;
  readonly #process: Program['child'];
  readonly #ended: Promise<void>;
  readonly #waiting: PromiseWithResolvers<unknown>[] = [];
  #onFailure: ((error: DiskError) => void) | undefined;
  #failure: DiskError | undefined;
  #mounted = false;
  #unmounted: Promise<void> | undefined;

  /**
   * Mounts the disk over the folder. The caller must be in a mount namespace of its own. Programs
   * that are already inside the folder bypass the disk. Rejects with `DiskError`.
   */
  static async mount({ folder, model = 'ext4', fsyncMs = 1, onFailure }: DiskOptions): Promise<SimulatedDisk> {
    assertDelay(fsyncMs);
    const realFolder = await realpath(folder).catch((error: unknown) => {
      throw failureOf(folder, errorMessage(error));
    });
    const disk = new SimulatedDisk({ folder: realFolder, model, fsyncMs });
    try {
      await disk.#ask({ kind: 'mount' });
      disk.#mounted = true;
      await disk.#meetRoot();
    } catch (error) {
      await disk.unmount();
      throw error;
    }
    disk.#onFailure = onFailure;
    return disk;
  }

  private constructor(settings: DiskSettings) {
    this.#folder = settings.folder;
    const program = sourcePath('harness/systems/disk/disk-program.ts');
    // Detached, so that Ctrl-C does not kill the disk's process while programs that use the disk are still stopping.
    const { child, ended } = startProgram([process.execPath, program, JSON.stringify(settings)], {
      detached: true,
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    this.#process = child;
    this.#process.on('message', (answer: Answer) => {
      if ('failure' in answer) this.#fail(answer.failure);
      else this.#waiting.shift()?.resolve(answer.value);
    });
    this.#ended = ended.then((end) =>
      this.#fail(`its process ${end.startError === undefined ? 'ended with ' : ''}${describeEnd(end)}`),
    );
  }

  /** Makes everything durable that was written so far. */
  async settle(): Promise<void> {
    await this.#ask({ kind: 'settle' });
  }

  /**
   * Marks the instant of a power failure. From now on, an fsync or a change of names waits until its process is
   * killed. Kill the programs, and then call `loseUnsynced`.
   */
  async freeze(): Promise<void> {
    await this.#ask({ kind: 'freeze' });
  }

  /**
   * Undoes all changes that are not durable, and mounts the disk again. Faults and counts are kept.
   * @param options.tornSeed if given, a part of the unsynced data survives, chosen by this seed.
   */
  async loseUnsynced({ tornSeed }: { readonly tornSeed?: number | undefined } = {}): Promise<DiskLoss> {
    const loss = (await this.#ask({ kind: 'lose', tornSeed })) as DiskLoss;
    await this.#meetRoot();
    return loss;
  }

  /** Changes the given faults, and leaves the others. An fsync that has begun keeps its delay. */
  async setFaults(faults: Partial<DiskFaults>): Promise<void> {
    assertDelay(faults.fsyncDelayMs ?? 0);
    await this.#ask({ kind: 'faults', faults });
  }

  async counts(): Promise<DiskCounts> {
    return (await this.#ask({ kind: 'counts' })) as DiskCounts;
  }

  /** Unmounts the disk. Everything that was written stays in the real folder. Never rejects. */
  unmount(): Promise<void> {
    return (this.#unmounted ??= this.#unmount());
  }

  async #unmount(): Promise<void> {
    this.#onFailure = undefined;
    this.#fail('the disk was already unmounted');
    if (this.#process.connected) this.#process.disconnect();
    const cancel = systemClock.schedule(UNMOUNT_TIMEOUT_MS, () => this.#process.kill('SIGKILL'));
    await this.#ended;
    cancel();
    if (this.#mounted && this.#process.exitCode !== 0) await detachMount(this.#folder).catch(() => {});
  }

  /**
   * Calls stat on the mount point, so that the kernel learns its real owner. Until then the kernel assumes that root owns the
   * mount point, and a user namespace may have no mapping for root.
   */
  async #meetRoot(): Promise<void> {
    await stat(this.#folder).catch((error: unknown) => this.#fail(errorMessage(error)));
    if (this.#failure !== undefined) throw this.#failure;
  }

  #ask(command: Command): Promise<unknown> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const answer = Promise.withResolvers<unknown>();
    this.#waiting.push(answer);
    // Send errors can be ignored: they mean that the disk's process has ended, which is reported separately.
    this.#process.send(command, () => {});
    return answer.promise;
  }

  #fail(reason: string): void {
    if (this.#failure !== undefined) return;
    this.#failure = failureOf(this.#folder, reason);
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
    this.#onFailure?.(this.#failure);
  }
}

function failureOf(folder: string, reason: string): DiskError {
  return new DiskError(`the simulated disk at ${folder} failed: ${reason}`);
}

function assertDelay(delayMs: number): void {
  assert(delayMs >= 0 && delayMs <= LONGEST_TIMER_MS / 2, `an fsync cannot take ${delayMs} ms`);
}
