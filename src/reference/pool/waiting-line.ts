import type { Lease } from './lease.ts';

/** A resource that is being made, or checked before its next use. */
export interface Supply<T> {
  /** The waiter that it is meant for, if any. Only WaitingLine sets it. */
  waiter: Waiter<T> | undefined;
}

/** A caller inside `acquire`. WaitingLine owns the last five fields. */
export interface Waiter<T> {
  readonly joinedAtMs: number;
  readonly signal: AbortSignal | undefined;
  readonly resolve: (lease: Lease<T>) => void;
  readonly reject: (error: unknown) => void;
  /** Cancels the timer and removes the signal's listener. */
  stopWatching: () => void;
  supply: Supply<T> | undefined;
  order: number;
  inLine: boolean;
  previous: Waiter<T> | undefined;
  next: Waiter<T> | undefined;
}

/**
 * Waiting callers, in a doubly linked list, which they can leave in constant time. Invariants:
 * 1. A supply has at most one waiter, a waiter at most one supply, and each knows the other.
 * 2. There is never both a spare supply and a waiter without one.
 * 3. `needy` is the oldest waiter without a supply.
 *
 * A supply's waiter learns of its failure. The resource itself goes to the oldest waiter, whose own
 * supply passes to the next one in need.
 */
export class WaitingLine<T> {
  #first: Waiter<T> | undefined;
  #last: Waiter<T> | undefined;
  #needy: Waiter<T> | undefined;
  #size = 0;
  #needyCount = 0;
  #order = 0;
  readonly #spare = new Set<Supply<T>>();

  get size(): number {
    return this.#size;
  }

  get first(): Waiter<T> | undefined {
    return this.#first;
  }

  get needy(): Waiter<T> | undefined {
    return this.#needy;
  }

  get needyCount(): number {
    return this.#needyCount;
  }

  get hasSpare(): boolean {
    return this.#spare.size > 0;
  }

  join(waiter: Waiter<T>): void {
    waiter.order = this.#order++;
    waiter.inLine = true;
    waiter.previous = this.#last;
    if (this.#last === undefined) this.#first = waiter;
    else this.#last.next = waiter;
    this.#last = waiter;
    this.#size++;
    this.#becomeNeedy(waiter);
  }

  leave(waiter: Waiter<T>): void {
    if (!waiter.inLine) return;
    const { supply, next } = waiter;
    if (supply === undefined) {
      this.#needyCount--;
      if (waiter === this.#needy) this.#needy = needyFrom(next);
    }
    waiter.inLine = false;
    waiter.supply = undefined;
    if (waiter.previous === undefined) this.#first = next;
    else waiter.previous.next = next;
    if (next === undefined) this.#last = waiter.previous;
    else next.previous = waiter.previous;
    waiter.previous = undefined;
    waiter.next = undefined;
    this.#size--;
    if (supply !== undefined) this.#assign(supply);
  }

  /** Removes and returns the oldest waiter. */
  takeFirst(): Waiter<T> | undefined {
    const waiter = this.#first;
    if (waiter !== undefined) this.leave(waiter);
    return waiter;
  }

  /** Assigns a new supply to the oldest waiter in need, or keeps it as spare. */
  announce(supply: Supply<T>): void {
    this.#assign(supply);
  }

  /** Removes a supply that arrived or failed. Returns its waiter, who is still in line. */
  withdraw(supply: Supply<T>): Waiter<T> | undefined {
    this.#spare.delete(supply);
    const { waiter } = supply;
    if (waiter === undefined) return undefined;
    supply.waiter = undefined;
    this.#becomeNeedy(waiter);
    return waiter;
  }

  #assign(supply: Supply<T>): void {
    const waiter = this.#needy;
    supply.waiter = waiter;
    if (waiter === undefined) {
      this.#spare.add(supply);
      return;
    }
    waiter.supply = supply;
    this.#needyCount--;
    this.#needy = needyFrom(waiter.next);
  }

  #becomeNeedy(waiter: Waiter<T>): void {
    waiter.supply = undefined;
    this.#needyCount++;
    if (this.#needy === undefined || waiter.order < this.#needy.order) this.#needy = waiter;
    for (const supply of this.#spare) {
      this.#spare.delete(supply);
      this.#assign(supply);
      break;
    }
  }
}

function needyFrom<T>(waiter: Waiter<T> | undefined): Waiter<T> | undefined {
  let at = waiter;
  // Few steps: there are at most `max` waiters with a supply, mostly at the front.
  while (at !== undefined && at.supply !== undefined) at = at.next;
  return at;
}
