// Searches for an order of one partition's operations that the model and real time allow.
//
// This is the search of J. Wing, C. Gong: Testing and verifying concurrent objects (JPDC 1993),
// with the cache of G. Lowe: Testing for linearizability (CCPE 2017). The linked list with lift and
// unlift, and the cache of (linearized set, state), are as in A. Athalye's Porcupine. The short
// cuts described at Search are ours.

import { ConfigurationCache, mix } from './configuration-cache.ts';
import type { Machine } from '../models/model.ts';
import { ILLEGAL } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { Outstanding } from './outstanding.ts';
import type { Timeline } from './timeline.ts';

export type SearchStatus = 'running' | 'linearizable' | 'violated';

/**
 * A search that can be interrupted and continued. It ends when all required operations are
 * linearized.
 *
 * Why the short cuts are sound:
 * 1. An observation that is possible now changes nothing, so it can always be taken now.
 * 2. Among optional operations with the same effect, the one that was called first can replace the others. Among required
 * operations in flight with the same effect, the one that returns first can go first.
 * 3. An optional overwrite that nothing saw before the next overwrite need not have happened.
 * 4. For subsumption, see ConfigurationCache.
 * 5. For states that must not be left, see Outstanding.
 */
export class Search {
  readonly #timeline: Timeline;
  readonly #machine: Machine;
  readonly #cache = new ConfigurationCache();

  // A doubly linked list of the call and return nodes whose operations are not linearized yet.
  readonly #next: Int32Array;
  readonly #previous: Int32Array;

  // The current state of the object. Together with the next four fields it forms the search's `Configuration`.
  #state: number;
  readonly #required: Int32Array;
  readonly #optional: Int32Array;
  #hash = 0;
  #high = -1;
  /** Whether the operation just taken is an optional overwrite that nothing has observed yet. */
  #unobserved = false;

  // The stack of linearized operations. The next three stacks hold the values to restore when one is undone.
  readonly #taken: number[] = [];
  readonly #states: number[] = [];
  readonly #highs: number[] = [];
  readonly #unobserveds: boolean[] = [];
  /** For each linearized operation, whether it was the only choice, so that backtracking can skip it. */
  readonly #forced: boolean[] = [];
  readonly #outstanding: Outstanding;

  /** Next node to try. While optional operations are being tried, it stays at the earliest return that is not linearized yet. */
  #node: number;
  #optionalCursor = 0;
  /** Earliest return node whose operation is not linearized yet. Operations called before it are in flight. */
  #firstReturn: number;
  #furthest = 0;
  #status: SearchStatus = 'running';
  #steps = 0;

  /** @param initial first state; default: the machine's own */
  constructor(timeline: Timeline, initial = timeline.machine.initial) {
    const { requiredCount, operations } = timeline;
    this.#timeline = timeline;
    this.#machine = timeline.machine;
    this.#state = initial;
    this.#required = new Int32Array((requiredCount + 31) >>> 5);
    this.#optional = new Int32Array((operations.length - requiredCount + 31) >>> 5);
    const nodes = 2 * requiredCount + 1;
    // The list is a ring with node 0 as its head, so that removing a node needs no check for the ends.
    this.#next = Int32Array.from({ length: nodes }, (_, node) => (node + 1) % nodes);
    this.#previous = Int32Array.from({ length: nodes }, (_, node) => (node + nodes - 1) % nodes);
    this.#outstanding = new Outstanding(timeline);
    this.#firstReturn = this.#observe();
    this.#node = this.#next[0] as number;
    if (this.#node === 0) this.#status = 'linearizable';
  }

  get status(): SearchStatus {
    return this.#status;
  }

  get steps(): number {
    return this.#steps;
  }

  get cacheBytes(): number {
    return this.#cache.bytes;
  }

  /**
   * The operation at which the search got stuck: its return is the furthest that any order reached, and no order got past it. All
   * operations that returned earlier can be ordered. Undefined before any return was reached.
   */
  get stuckAt(): Operation | undefined {
    return this.#furthest === 0 ? undefined : this.#timeline.operations[this.#timeline.operationOf[this.#furthest] as number];
  }

  /** Returns the operations that are linearized now, in order. At the end, this is the solution. */
  order(): Operation[] {
    return this.#taken.map((operation) => this.#timeline.operations[operation] as Operation);
  }

  /** Returns the current state as readable text. Undefined if no operation observed it. */
  describeState(): string | undefined {
    return this.#machine.describeState(this.#state);
  }

  /** Continues the search for at most `steps` steps. */
  run(steps: number): SearchStatus {
    const { isReturn } = this.#timeline;
    for (let left = steps; left > 0 && this.#status === 'running'; left--) {
      this.#steps++;
      if (isReturn[this.#node] === 0) this.#tryRequired(this.#node);
      else this.#tryOptional(this.#node);
    }
    return this.#status;
  }

  #tryRequired(node: number): void {
    const operation = this.#timeline.operationOf[node] as number;
    const effect = this.#machine.effect(operation);
    const pointless = effect === 'none' || (this.#unobserved && effect === 'overwrite') || this.#yieldsToLike(operation);
    const state = pointless ? ILLEGAL : this.#machine.step(this.#state, operation);
    if (state === ILLEGAL || !this.#take(operation, state)) this.#node = this.#next[node] as number;
  }

  /** Whether an operation with the same effect is in flight and returns earlier. */
  #yieldsToLike(operation: number): boolean {
    const { likeBefore, callNode, returnNode } = this.#timeline;
    let like = likeBefore[operation] as number;
    for (; like >= 0 && (returnNode[like] as number) >= this.#firstReturn; like = likeBefore[like] as number) {
      if ((callNode[like] as number) < this.#firstReturn && !has(this.#required, like)) return true;
    }
    return false;
  }

  /** Tries the optional operations that were called before the return `node`. All required operations have been tried by then. */
  #tryOptional(node: number): void {
    if (node > this.#furthest) this.#furthest = node;
    const { requiredCount, optionalBefore, twinBefore } = this.#timeline;
    const limit = optionalBefore[node] as number;
    while (this.#optionalCursor < limit) {
      const at = this.#optionalCursor++;
      const twin = twinBefore[at] as number;
      if (has(this.#optional, at) || (twin >= 0 && !has(this.#optional, twin))) continue;
      const operation = requiredCount + at;
      if (this.#unobserved && this.#machine.effect(operation) === 'overwrite') continue;
      const state = this.#machine.step(this.#state, operation);
      if (state !== ILLEGAL && state !== this.#state && this.#take(operation, state)) return;
    }
    this.#backtrack();
  }

  /**
   * Linearizes an operation, and then all reads that have become possible. Undoes this and returns false if the search has
   * visited the resulting configuration before.
   */
  #take(operation: number, state: number): boolean {
    if (state !== this.#state && this.#outstanding.isDeadEnd(this.#state, operation)) return false;
    const depth = this.#taken.length;
    const { requiredCount } = this.#timeline;
    this.#push(operation, state, false);
    const firstReturn = this.#observe();
    this.#unobserved =
      operation >= requiredCount && this.#taken.length === depth + 1 && this.#machine.effect(operation) === 'overwrite';
    const first = this.#next[0] as number;
    if (first === 0) {
      this.#status = 'linearizable';
      return true;
    }
    if (!this.#isNew(first)) {
      while (this.#taken.length > depth) this.#pop();
      return false;
    }
    this.#firstReturn = firstReturn;
    this.#node = first;
    this.#optionalCursor = 0;
    return true;
  }

  #isNew(first: number): boolean {
    return this.#cache.add({
      state: this.#state,
      hash: this.#hash,
      // The first node is the call of the lowest operation that is not linearized.
      low: this.#timeline.operationOf[first] as number,
      high: this.#high,
      required: this.#required,
      optional: this.#optional,
    });
  }

  /** Linearizes all read-only operations that are possible now. Returns the first remaining return node, or 0. */
  #observe(): number {
    const { operationOf, isReturn } = this.#timeline;
    let last = 0;
    let node = this.#next[0] as number;
    for (; node !== 0 && isReturn[node] === 0; node = this.#next[last] as number) {
      const operation = operationOf[node] as number;
      const observed = this.#machine.effect(operation) === 'none' && this.#machine.step(this.#state, operation) !== ILLEGAL;
      if (observed) this.#push(operation, this.#state, true);
      else last = node;
    }
    return node;
  }

  #backtrack(): void {
    let operation = -1;
    while (this.#taken.length > 0) {
      operation = this.#taken.at(-1) as number;
      if (!this.#pop()) break;
      operation = -1;
    }
    if (operation < 0) {
      this.#status = 'violated';
      return;
    }
    const { requiredCount, callNode, isReturn } = this.#timeline;
    let node = this.#next[0] as number;
    while (isReturn[node] === 0) node = this.#next[node] as number;
    this.#firstReturn = node;
    const optional = operation >= requiredCount;
    this.#node = optional ? node : (this.#next[callNode[operation] as number] as number);
    this.#optionalCursor = optional ? operation - requiredCount + 1 : 0;
  }

  #push(operation: number, state: number, forced: boolean): void {
    this.#taken.push(operation);
    this.#states.push(this.#state);
    this.#highs.push(this.#high);
    this.#forced.push(forced);
    this.#unobserveds.push(this.#unobserved);
    this.#state = state;
    this.#outstanding.place(operation);
    const { requiredCount, callNode, returnNode } = this.#timeline;
    if (operation >= requiredCount) {
      flip(this.#optional, operation - requiredCount);
      return;
    }
    flip(this.#required, operation);
    this.#hash ^= mix(operation, 1);
    if (operation > this.#high) this.#high = operation;
    this.#lift(callNode[operation] as number);
    this.#lift(returnNode[operation] as number);
  }

  /** Undoes the last linearized operation. Returns whether it was the only choice. */
  #pop(): boolean {
    const operation = this.#taken.pop() as number;
    this.#state = this.#states.pop() as number;
    this.#high = this.#highs.pop() as number;
    this.#unobserved = this.#unobserveds.pop() as boolean;
    this.#outstanding.replace(operation);
    const { requiredCount, callNode, returnNode } = this.#timeline;
    if (operation >= requiredCount) {
      flip(this.#optional, operation - requiredCount);
    } else {
      flip(this.#required, operation);
      this.#hash ^= mix(operation, 1);
      this.#unlift(returnNode[operation] as number);
      this.#unlift(callNode[operation] as number);
    }
    return this.#forced.pop() === true;
  }

  #lift(node: number): void {
    const previous = this.#previous[node] as number;
    const next = this.#next[node] as number;
    this.#next[previous] = next;
    this.#previous[next] = previous;
  }

  /** Puts a removed node back into the list. Nodes must be restored in the reverse order of their removal. */
  #unlift(node: number): void {
    this.#next[this.#previous[node] as number] = node;
    this.#previous[this.#next[node] as number] = node;
  }
}

function has(bits: Int32Array, at: number): boolean {
  return (((bits[at >>> 5] as number) >>> (at & 31)) & 1) === 1;
}

function flip(bits: Int32Array, at: number): void {
  bits[at >>> 5] = (bits[at >>> 5] as number) ^ (1 << (at & 31));
}
