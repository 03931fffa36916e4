// Wraps the consensus core of every node, to check and record each step.

import type { Clock } from '../runtime/clock.ts';
import { RaftCore, type RaftStatus } from '../reference/raft/core.ts';
import { formatEffect, formatInput } from '../reference/raft/format.ts';
import type { RaftOptions } from '../reference/raft/options.ts';
import type { Effect, Input, NodeId, Recovery } from '../reference/raft/protocol.ts';
import { RaftConduct } from './raft-conduct.ts';
import { type DatabaseState, RaftProperties } from './raft-properties.ts';
import type { Transcript } from './transcript.ts';
import type { Weather } from './weather.ts';

interface WatchedMachine extends DatabaseState {
  readonly rate: number;
  /** The data folder's record of the loss of an earlier folder. */
  readonly recordedRecovery: Recovery | undefined;
}

export class Watch {
  readonly properties: RaftProperties;
  readonly #conduct: RaftConduct;
  readonly #transcript: Transcript;
  steps = 0;

  readonly #machineOf: (id: NodeId) => WatchedMachine;

  constructor(
    ids: readonly NodeId[],
    founders: readonly NodeId[],
    weather: Weather,
    clock: Clock,
    transcript: Transcript,
    machineOf: (id: NodeId) => WatchedMachine,
  ) {
    this.#machineOf = machineOf;
    this.properties = new RaftProperties(ids, founders, machineOf);
    this.#conduct = new RaftConduct(this.properties, weather, clock);
    this.#transcript = transcript;
  }

  readonly newCore = (options: RaftOptions): RaftCore => {
    this.properties.started(options);
    this.#conduct.started(options);
    return new WatchedCore(options, this);
  };

  get counts(): RaftConduct['counts'] {
    return this.#conduct.counts;
  }

  lostDisk(id: NodeId): void {
    this.properties.lostDisk(id);
  }

  /** Call this when no client waits for an answer. */
  checkAtRest(): void {
    this.#conduct.checkAtRest();
  }

  checkLease(id: NodeId, remainingMs: number): void {
    this.#conduct.checkLease(this.properties.view(id), remainingMs / this.#machineOf(id).rate);
  }

  step(id: NodeId, input: Input, take: () => Effect[], status: () => RaftStatus): Effect[] {
    this.steps++;
    const view = this.properties.view(id);
    if (input.type === 'disk-lost' || input.type === 'recovery-recorded')
      this.properties.recovery(view, input.type === 'recovery-recorded', this.#machineOf(id).recordedRecovery);
    this.#conduct.before(view, input);
    const effects = take();
    this.#transcript.add(() => [`${id}: ${formatInput(input)}`, ...effects.map(formatEffect)].join('\n      '));
    this.properties.check(view, input, effects);
    if (effects.some(({ type }) => type === 'persist')) this.properties.checkConfiguration(view, status().configuration);
    this.#conduct.after(view, input, effects, () => status().appliedIndex);
    return effects;
  }
}

class WatchedCore extends RaftCore {
  readonly #id: NodeId;
  readonly #watch: Watch;

  constructor(options: RaftOptions, watch: Watch) {
    super(options);
    this.#id = options.id;
    this.#watch = watch;
  }

  override step(input: Input, nowMs?: number): Effect[] {
    const effects = this.#watch.step(
      this.#id,
      input,
      () => super.step(input, nowMs),
      () => this.status,
    );
    if (input.type !== 'message' && nowMs !== undefined && this.leaseEndMs > nowMs)
      this.#watch.checkLease(this.#id, this.leaseEndMs - nowMs);
    return effects;
  }
}
