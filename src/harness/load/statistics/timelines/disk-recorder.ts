// Records how often the members sync their simulated disks while the load runs.

import { type Clock, every } from '../../../../runtime/clock.ts';
import type { SimulatedDisksResult } from '../../../result/schema.ts';
import type { SimulatedDisks } from '../../../systems/parts.ts';

const EVERY_MS = 1_000;
/** Limit on the intervals in the result. A long run gets intervals of several seconds. */
const MAX_INTERVALS = 600;

interface DiskReading {
  readonly atMs: number;
  /** The counts of each disk, in the order of the members. */
  readonly counts: readonly Awaited<ReturnType<SimulatedDisks['countsInService']>>[];
}

export class DiskRecorder {
  readonly #disks: SimulatedDisks;
  readonly #elapsedMs: () => number;
  readonly #readings: DiskReading[] = [];
  #reading: Promise<void> = Promise.resolve();
  readonly stop: () => void;

  /** Returns undefined if no member has a simulated disk. */
  static start(disks: SimulatedDisks | undefined, clock: Clock, originMs: number): DiskRecorder | undefined {
    return disks === undefined || disks.members.length === 0 ? undefined : new DiskRecorder(disks, clock, originMs);
  }

  private constructor(disks: SimulatedDisks, clock: Clock, originMs: number) {
    this.#disks = disks;
    this.#elapsedMs = () => clock.now() - originMs;
    this.#read();
    this.stop = every(clock, EVERY_MS, () => this.#read());
  }

  async finish(acknowledgedWrites: number): Promise<SimulatedDisksResult> {
    this.stop();
    this.#read();
    await this.#reading;
    const all = this.#readings;
    const [first, last] = [all[0], all.at(-1)];
    const step = Math.ceil(all.length / MAX_INTERVALS);
    // Leave out the final reading, which may be too close to the previous reading to give a meaningful rate.
    const shown = all.slice(0, -1).filter((_, at) => at % step === 0);
    return {
      model: this.#disks.model,
      acknowledgedWrites,
      at: shown.slice(1).map(({ atMs }) => Math.round(atMs)),
      members: this.#disks.members.map((member, at) => ({
        member,
        fsyncs: rise(first, last, at, 'fsyncs'),
        fsyncsPerSecond: rate(first, last, at),
        writtenBytes: rise(first, last, at, 'writtenBytes'),
        timeline: shown.slice(1).map((reading, before) => rate(shown[before], reading, at)),
      })),
    };
  }

  #read(): void {
    this.#reading = this.#reading
      .then(async () => {
        const counts = await Promise.all(this.#disks.members.map((member) => this.#disks.countsInService(member)));
        this.#readings.push({ atMs: this.#elapsedMs(), counts });
      })
      // Ignore errors, because a disk that fails reports its failure itself, as an event.
      .catch(() => {});
  }
}

function rise(
  from: DiskReading | undefined,
  to: DiskReading | undefined,
  member: number,
  name: 'fsyncs' | 'writtenBytes',
): number {
  return (to?.counts[member]?.[name] ?? 0) - (from?.counts[member]?.[name] ?? 0);
}

function rate(from: DiskReading | undefined, to: DiskReading | undefined, member: number): number {
  const seconds = ((to?.atMs ?? 0) - (from?.atMs ?? 0)) / 1_000;
  return seconds > 0 ? Math.round((100 * rise(from, to, member, 'fsyncs')) / seconds) / 100 : 0;
}
