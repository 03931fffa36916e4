import { assert } from '../../runtime/assert.ts';
import type { ReleaseCheck } from './manager.ts';

/**
 * Detects leaks. The pool holds an entry's token only while the entry is not leased, so the garbage
 * collector notices a lost lease. Tokens are registered once per resource, not per lease.
 */
export type LeaseToken = object;

export interface Entry<T> {
  readonly value: T;
  /** The resource is not lent after this. */
  readonly expiresAtMs: number;
  /** Time when it was last made, checked or returned in good order. */
  usableAtMs: number;
  idleSinceMs: number;
  /** Undefined while leased. */
  token: LeaseToken | undefined;
  /** From the manager's `watch`, for the current lease. */
  checkRelease: ReleaseCheck | undefined;
}

export interface LeaseOwner<T> {
  giveBack(entry: Entry<T>, suspect: boolean): void;
  discard(entry: Entry<T>, reason: unknown): void;
}

/**
 * Permission to use one resource. Bind it with `using lease = await pool.acquire()`, or call
 * `release` or `discard` in a `finally`. Keep the lease, not only its value: if it is
 * garbage-collected, the pool destroys the resource as leaked.
 */
export class Lease<T> implements Disposable {
  readonly #owner: LeaseOwner<T>;
  readonly #signal: AbortSignal | undefined;
  #entry: Entry<T> | undefined;
  #token: LeaseToken | undefined;
  #suspect = false;

  constructor(owner: LeaseOwner<T>, entry: Entry<T>, signal?: AbortSignal) {
    this.#owner = owner;
    this.#signal = signal;
    this.#entry = entry;
    this.#token = entry.token;
    entry.token = undefined;
  }

  /** The resource. Throws AssertionError after the lease ended, when others may use it. */
  get value(): T {
    assert(this.#entry !== undefined, 'a lease was used after its end');
    return this.#entry.value;
  }

  get active(): boolean {
    return this.#entry !== undefined;
  }

  /** Asks for a check before the next use. A socket of `tcpManager` always fails it. After a timeout, call `discard` instead. */
  suspect(): void {
    this.#suspect = true;
  }

  /** Returns the resource to the pool, as suspect if the signal of `acquire` was aborted. Does nothing after the lease ended. */
  release(): void {
    const entry = this.#end();
    if (entry !== undefined) this.#owner.giveBack(entry, this.#suspect || this.#signal?.aborted === true);
  }

  /** Tells the pool to destroy a broken resource. `reason` goes to the pool's event. */
  discard(reason: unknown): void {
    const entry = this.#end();
    if (entry !== undefined) this.#owner.discard(entry, reason);
  }

  [Symbol.dispose](): void {
    this.release();
  }

  #end(): Entry<T> | undefined {
    const entry = this.#entry;
    if (entry === undefined) return undefined;
    entry.token = this.#token;
    this.#entry = undefined;
    this.#token = undefined;
    return entry;
  }
}
