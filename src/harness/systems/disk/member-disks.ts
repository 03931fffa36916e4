// The simulated disks of a system's members, from their first start to the end of the run.

import { mkdirSync } from 'node:fs';
import { assert, known } from '../../../runtime/assert.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { SimulatedDisk } from './simulated-disk.ts';
import type { DiskCounts, DiskFaults, DiskModel } from './vocabulary.ts';
import type { ServerProcess } from '../members/server-process.ts';
import { isInside } from '../namespaces/namespaces.ts';
import type { DiskInjection, DiskState, Injector, PowerCut, PowerLoss, SimulatedDisks } from '../parts.ts';
import { LaunchError } from '../running-system.ts';

type Use = Pick<DiskCounts, 'fsyncs' | 'writtenBytes'>;
const UNUSED: Use = { fsyncs: 0, writtenBytes: 0 };

/**
 * One member's simulated disk. The member calls `starting` before each start, and `ready` when it is ready, both inside
 * `exclusively`.
 */
export class MemberDisk {
  readonly #model: DiskModel;
  readonly #onFailure: (reason: string) => void;
  #disk: SimulatedDisk | undefined;
  /** Disk use during the member's starts, excluding a start in progress. */
  #ofStarts = UNUSED;
  /**
   * The disk use of the running member (without its starts), saved when the current start began. Undefined while no start is in
   * progress.
   */
  #beforeStart: Use | undefined = UNUSED;
  /** Resolves when all work that was passed to `exclusively` has ended. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(model: DiskModel, onFailure: (reason: string) => void) {
    this.#model = model;
    this.#onFailure = onFailure;
  }

  /**
   * Runs `work` after all earlier work on these disks, and before all later work. During a power failure, a disk first blocks
   * writers and is then unmounted, which exposes the real folder. So nothing may prepare, settle or empty it meanwhile.
   * `work` must not wait for later work on the same disks.
   */
  static exclusively<T>(disks: readonly MemberDisk[], work: () => Promise<T>): Promise<T> {
    const result = Promise.all(disks.map((disk) => disk.#queue)).then(work);
    for (const disk of disks) disk.#queue = result.catch(() => {});
    return result;
  }

  get mounted(): SimulatedDisk {
    return known(this.#disk, 'the member has been started');
  }

  /** Resolves when the member may use `folder`. @throws LaunchError */
  async starting(folder: string): Promise<void> {
    if (this.#disk !== undefined) {
      this.#beforeStart = await this.inService();
      return;
    }
    assert(isInside('mounts'), 'disks are mounted only in a mount namespace of the run');
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    this.#disk = await SimulatedDisk.mount({
      folder,
      model: this.#model,
      onFailure: (error) => this.#onFailure(error.message),
    }).catch((error: unknown) => {
      throw new LaunchError(
        `no simulated disk could be mounted on ${folder}: ${errorMessage(error)}. To see what this machine lacks, run npx --no-install windtunnel doctor`,
        { cause: error },
      );
    });
  }

  /**
   * Call this when the member is ready. Makes the writes of its startup durable, unless the model is 'strict': many correct
   * programs never sync those writes, and ext4 happens to save them anyway.
   */
  async ready(): Promise<void> {
    if (this.#model !== 'strict') await this.settle();
    const counts = await this.mounted.counts();
    if (this.#beforeStart !== undefined) this.#ofStarts = less(counts, this.#beforeStart);
    this.#beforeStart = undefined;
  }

  /** Makes everything durable that was written so far. */
  async settle(): Promise<void> {
    await this.#disk?.settle();
  }

  async inService(): Promise<Use> {
    if (this.#disk === undefined) return UNUSED;
    const counts = await this.#disk.counts();
    return this.#beforeStart ?? less(counts, this.#ofStarts);
  }

  async unmount(): Promise<void> {
    await this.#queue;
    await this.#disk?.unmount();
  }
}

function less(one: Use, other: Use): Use {
  return { fsyncs: one.fsyncs - other.fsyncs, writtenBytes: one.writtenBytes - other.writtenBytes };
}

export interface MemberDisksOptions {
  /** Members that get a simulated disk. Empty if the scenario needs none. */
  readonly members: readonly string[];
  readonly model: DiskModel;
  readonly server: (member: string) => Pick<ServerProcess, 'kill' | 'family'>;
  readonly onFailure: (member: string, reason: string) => void;
}

export class MemberDisks implements SimulatedDisks, Injector<DiskInjection, DiskState> {
  readonly members: readonly string[];
  readonly model: DiskModel;
  readonly #server: MemberDisksOptions['server'];
  readonly #disks: ReadonlyMap<string, MemberDisk>;
  /** For each member: the fsync delay that `inject` set, and the count of delayed fsyncs at that time. */
  readonly #slow = new Map<string, { readonly delayMs: number; readonly before: number }>();

  constructor({ members, model, server, onFailure }: MemberDisksOptions) {
    this.members = members;
    this.model = model;
    this.#server = server;
    this.#disks = new Map(members.map((member) => [member, new MemberDisk(model, (reason) => onFailure(member, reason))]));
  }

  /** Returns a member's simulated disk, or undefined if the member writes to the real disk. */
  of(member: string): MemberDisk | undefined {
    return this.#disks.get(member);
  }

  cutPower(victims: readonly PowerCut[], beforeKill?: () => Promise<unknown>): Promise<readonly PowerLoss[]> {
    const disks = victims.map(({ member }) => this.#disk(member));
    return MemberDisk.exclusively(disks, () => this.#cut(victims, beforeKill));
  }

  async #cut(victims: readonly PowerCut[], beforeKill?: () => Promise<unknown>): Promise<PowerLoss[]> {
    // Freezes all disks first, so that no member can sync after it has seen another member die.
    await Promise.all(victims.map(({ member }) => this.#disk(member).mounted.freeze()));
    // Even if `beforeKill` fails, continue, because the disks must be unfrozen.
    const [before] = await Promise.allSettled([beforeKill?.()]);
    const losses = await Promise.all(
      victims.map(async ({ member, tornSeed }) => {
        const [server, disk] = [this.#server(member), this.#disk(member).mounted];
        // A start that waits for this power failure has no process yet, and `kill` would wait for that start forever.
        const how = server.family === undefined ? undefined : await server.kill();
        const loss = await disk.loseUnsynced(tornSeed === undefined ? {} : { tornSeed });
        return { ...loss, member, how, writtenBytes: (await disk.counts()).writtenBytes };
      }),
    );
    if (before.status === 'rejected') throw before.reason;
    return losses;
  }

  async setFaults(member: string, faults: Partial<DiskFaults>): Promise<void> {
    await this.#disk(member).mounted.setFaults(faults);
  }

  async counts(member: string): Promise<DiskCounts> {
    return this.#disk(member).mounted.counts();
  }

  async countsInService(member: string): Promise<Use> {
    return this.#disk(member).inService();
  }

  /** Applies a disk fault. The sync times in the result are not measured: they are the delay that the disk added. */
  async inject(member: string, injection: DiskInjection): Promise<{ before: DiskState; after: DiskState }> {
    const before = await this.#state(member);
    if (injection.inject === 'full-disk' || (injection.inject === 'none' && injection.of === 'full-disk')) {
      await this.setFaults(member, { full: injection.inject === 'full-disk' });
    } else {
      const delayMs = injection.inject === 'slow-disk' ? injection.delayMs : 0;
      this.#slow.set(member, { delayMs, before: (await this.counts(member)).delayedFsyncs });
      await this.setFaults(member, { fsyncDelayMs: delayMs });
    }
    return { before, after: await this.#state(member) };
  }

  async #state(member: string): Promise<DiskState> {
    const { delayedFsyncs } = await this.counts(member);
    const { delayMs, before } = this.#slow.get(member) ?? { delayMs: 0, before: delayedFsyncs };
    return { syncs: delayedFsyncs - before, shortestSyncMs: delayMs, longestSyncMs: delayMs };
  }

  /** Unmounts all disks. Call this when the members have exited. Never rejects. */
  async close(): Promise<void> {
    await Promise.all([...this.#disks.values()].map((disk) => disk.unmount()));
  }

  #disk(member: string): MemberDisk {
    return known(
      this.#disks.get(member),
      `${member} has no simulated disk: add 'simulatedDisks' to \`needs\` in the fault's definition`,
    );
  }
}
