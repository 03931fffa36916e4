// Plays the writes of transactions in an order that keeps changing, to tell which value a read would see.

import type { Effort } from '../deadline.ts';
import { INITIAL_WRITER } from './accesses.ts';
import type { DynamicOrder, Edge } from './dynamic-order.ts';

export class Playback {
  readonly #order: DynamicOrder<Edge>;
  readonly #writesOf: (node: number) => readonly number[];
  readonly #effort: Effort;
  /** For each key, the nodes that have written it so far. */
  readonly #writers: number[][] = [];
  readonly #played: number[] = [];

  /** @param writesOf returns the keys that a node writes */
  constructor(order: DynamicOrder<Edge>, writesOf: (node: number) => readonly number[], effort: Effort) {
    this.#order = order;
    this.#writesOf = writesOf;
    this.#effort = effort;
  }

  /** Takes back the nodes that have moved, and returns the next one to play. Undefined at the end. */
  next(): number | undefined {
    for (const unchanged = this.#order.takeUnchanged(); this.#played.length > unchanged;)
      for (const key of this.#writesOf(this.#played.pop() as number)) this.#writers[key]?.pop();
    return this.#played.length < this.#order.size ? this.#order.nodeAt(this.#played.length) : undefined;
  }

  play(node: number): void {
    this.#effort.steps++;
    this.#played.push(node);
    for (const key of this.#writesOf(node)) (this.#writers[key] ??= []).push(node);
  }

  /** Returns the node that has written the key last. */
  lastWriter(key: number): number {
    return this.#writers[key]?.at(-1) ?? INITIAL_WRITER;
  }

  /** Returns the nodes that have written the key since `writer`, in order. */
  writersAfter(key: number, writer: number): number[] {
    const writers = this.#writers[key] ?? [];
    const later = writers.slice(writers.lastIndexOf(writer) + 1);
    this.#effort.steps += later.length / 8;
    return later;
  }
}

/** The answer of a search for an order of transactions. `involved` are transactions that cannot all be ordered. */
export type OrderOutcome =
  | { readonly outcome: 'found' | 'gave up' }
  | { readonly outcome: 'impossible'; readonly involved: readonly number[] };
