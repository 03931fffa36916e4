// Tracks the writes handed to the disk, and which of them are durable.

import { assert } from '../../runtime/assert.ts';
import type { Base, Effect, Entry, HardState } from './protocol.ts';
import { RingQueue } from '../../runtime/ring-queue.ts';

type PersistEffect = Extract<Effect, { type: 'persist' }>;

interface Outstanding {
  readonly sequence: number;
  readonly sinceTick: number;
  /** Once this effect is durable, the disk agrees with the log in memory up to here. */
  coveredIndex: number;
}

/**
 * Collects the changes of a step in at most one persist effect.
 *
 * Invariants:
 * 1. Sequences are 1, 2, 3 ...
 * 2. The disk agrees with the log in memory up to `durableIndex`. Confirming an effect counts only
 *    for entries that no later effect replaced.
 */
export class Persistence {
  #sequence = 0;
  #confirmed = 0;
  #hardStateSequence = 0;
  #durableIndex: number;
  readonly #outstanding = new RingQueue<Outstanding>();
  #open: { -readonly [K in keyof PersistEffect]: PersistEffect[K] } | undefined;
  #openFrom = Number.POSITIVE_INFINITY;

  /** @param durableIndex last index of the log that was read from disk */
  constructor(durableIndex: number) {
    this.#durableIndex = durableIndex;
  }

  get durableIndex(): number {
    return this.#durableIndex;
  }

  /** Messages that depend on the term or the vote must wait for this. */
  get hardStateIsDurable(): boolean {
    return this.#hardStateSequence <= this.#confirmed;
  }

  /**
   * When the disk got the oldest entries that it has not confirmed. Undefined if there are none.
   */
  get owedSinceTick(): number | undefined {
    return this.#outstanding.first?.sinceTick;
  }

  hardStateChanged(effects: Effect[], hardState: HardState): void {
    const open = this.#begin(effects);
    open.hardState = hardState;
    this.#hardStateSequence = open.sequence;
  }

  /** @param replaced whether the entries took the place of others */
  entriesChanged(effects: Effect[], from: number, replaced: boolean): void {
    this.#begin(effects);
    this.#openFrom = Math.min(this.#openFrom, from);
    if (replaced) this.#agreesUpTo(from - 1);
  }

  /** @param committedIndex up to here, the former log agreed with what the base stands for */
  restarted(effects: Effect[], base: Base, committedIndex: number): void {
    this.#begin(effects).base = base;
    this.#openFrom = base.index + 1;
    this.#agreesUpTo(committedIndex);
  }

  /** The disk agrees with the log in memory up to `index` at most. */
  #agreesUpTo(index: number): void {
    this.#durableIndex = Math.min(this.#durableIndex, index);
    for (const outstanding of this.#outstanding) outstanding.coveredIndex = Math.min(outstanding.coveredIndex, index);
  }

  /** Closes this step's effect, if any. `entriesFrom` returns the log from an index to its end. */
  finish(nowTick: number, lastIndex: number, entriesFrom: (index: number) => readonly Entry[]): void {
    if (this.#open === undefined) return;
    if (this.#openFrom <= lastIndex || this.#open.base !== undefined) {
      this.#open.entries = entriesFrom(this.#openFrom);
      this.#outstanding.push({ sequence: this.#open.sequence, sinceTick: nowTick, coveredIndex: lastIndex });
    }
    this.#open = undefined;
    this.#openFrom = Number.POSITIVE_INFINITY;
  }

  confirm(sequence: number): void {
    assert(sequence <= this.#sequence, `persisted ${sequence} of ${this.#sequence}`);
    this.#confirmed = Math.max(this.#confirmed, sequence);
    for (
      let first = this.#outstanding.first;
      first !== undefined && first.sequence <= sequence;
      first = this.#outstanding.first
    ) {
      this.#durableIndex = Math.max(this.#durableIndex, first.coveredIndex);
      this.#outstanding.shift();
    }
  }

  #begin(effects: Effect[]): { -readonly [K in keyof PersistEffect]: PersistEffect[K] } {
    if (this.#open === undefined) {
      this.#open = { type: 'persist', sequence: ++this.#sequence, hardState: undefined, entries: [] };
      effects.push(this.#open);
    }
    return this.#open;
  }
}
