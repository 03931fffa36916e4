import { onAbort } from '../../runtime/abort.ts';
import { known } from '../../runtime/assert.ts';
import type { Cancel } from '../../runtime/clock.ts';
import { type Entry, Lease, type LeaseOwner } from './lease.ts';
import type { Manager } from './manager.ts';
import { PoolClosedError, PoolCreateError, PoolExhaustedError, PoolTimeoutError } from './pool-errors.ts';
import { checkDurationMs, type CheckedPoolOptions, checkPoolOptions, type PoolOptions } from './pool-options.ts';
import { type CloseReport, Ledger, type PoolStatistics } from './pool-statistics.ts';
import { Stock } from './stock.ts';
import { type Waiter, WaitingLine } from './waiting-line.ts';

export type { Lease } from './lease.ts';
export type { Manager, ReleaseCheck } from './manager.ts';
export * from './pool-errors.ts';
export { type PoolOptions, PoolOptionError } from './pool-options.ts';
export type { CloseReport, DestroyReason, PoolEvent, PoolStatistics } from './pool-statistics.ts';

export interface AcquireOptions {
  /** Aborting it makes `acquire` reject with the signal's reason. A later abort marks the lease as suspect. */
  readonly signal?: AbortSignal;
  /** Overrides `acquireTimeoutMs`. With 0, `acquire` succeeds only if it gets a resource in this turn of the event loop. */
  readonly timeoutMs?: number;
}

/**
 * Lends each resource to one caller at a time. Invariants:
 * 1. There are never more than `max` resources, including those being made or destroyed. A call that the pool has
 *    given up after `destroyTimeoutMs` no longer counts.
 * 2. Callers get resources in the order in which they began to wait.
 * 3. Every resource that `create` made is destroyed once, at the latest by `close`.
 * @example
 * ```ts
 * import { Pool } from '@windtunnel/harness/pool';
 * const buffers = new Pool({ create: async () => Buffer.alloc(1024), recycle() {}, destroy() {} }, { max: 4 });
 * await buffers.with((buffer) => buffer.write('hello'));
 * ```
 */
export class Pool<T> {
  readonly #options: CheckedPoolOptions;
  readonly #ledger: Ledger;
  readonly #line = new WaitingLine<T>();
  readonly #stock: Stock<T>;
  readonly #owner: LeaseOwner<T>;
  readonly #closers = new Set<() => void>();
  #closing = false;

  /** Begins to make `min` resources. Throws PoolOptionError. */
  constructor(manager: Manager<T>, options: PoolOptions = {}) {
    this.#options = checkPoolOptions(options);
    this.#ledger = new Ledger(options.onEvent);
    this.#stock = new Stock(manager, this.#options, this.#ledger, {
      line: this.#line,
      deliver: (entry, now) => this.#deliver(entry, now),
      createFailed: (waiter, cause) =>
        this.#dismiss(waiter, new PoolCreateError(`${this.#options.name}: the pool could not create a resource`, { cause })),
      emptied: () => this.#closers.forEach((finish) => finish()),
    });
    this.#owner = {
      giveBack: (entry, suspect) => this.#stock.giveBack(entry, suspect),
      discard: (entry, reason) => this.#stock.discard(entry, reason),
    };
    this.#stock.fill();
  }

  /**
   * Returns a resource that is ready now. Undefined if there is none, if other callers wait, or if the resource needs an
   * asynchronous check. Throws PoolClosedError.
   */
  tryAcquire(): Lease<T> | undefined {
    if (this.#closing) throw this.#closedError();
    return this.#lendIdle(undefined);
  }

  /**
   * Lends a resource as soon as there is one; first come, first served. Rejects with the signal's
   * reason, PoolExhaustedError, PoolTimeoutError, PoolCreateError, PoolClosedError, or
   * PoolOptionError for a bad `timeoutMs`. The caller then has no resource.
   */
  acquire(options?: AcquireOptions): Promise<Lease<T>> {
    const signal = options?.signal;
    if (signal?.aborted) return Promise.reject(signal.reason);
    if (this.#closing) return Promise.reject(this.#closedError());
    const lease = this.#lendIdle(signal);
    if (lease !== undefined) return Promise.resolve(lease);
    return new Promise((resolve, reject) => {
      const timeoutMs = checkDurationMs('timeoutMs', options?.timeoutMs ?? this.#options.acquireTimeoutMs);
      if (this.#line.needyCount >= this.#options.maxWaiters && !this.#stock.canSupply) {
        this.#ledger.record({ type: 'refused' });
        reject(
          new PoolExhaustedError(`${this.#describe()}: too many callers are waiting (the limit is ${this.#options.maxWaiters})`),
        );
        return;
      }
      this.#line.join(this.#waiter(resolve, reject, timeoutMs, signal));
      this.#stock.supply();
    });
  }

  /**
   * Calls `use` with a resource and takes it back. If `use` throws, or the signal is aborted while it runs, the resource is
   * destroyed, because a response may still arrive on it. Rejects like `acquire` if there is no resource; `use` is then not
   * called. Otherwise rejects with what `use` throws.
   */
  async with<R>(use: (resource: T) => Promise<R> | R, options?: AcquireOptions): Promise<R> {
    const lease = await this.acquire(options);
    try {
      return await use(lease.value);
    } catch (error) {
      lease.discard(error);
      throw error;
    } finally {
      if (options?.signal?.aborted) lease.discard(options.signal.reason);
      lease.release();
    }
  }

  /**
   * Rejects all callers with PoolClosedError, aborts creates and destroys idle resources. Waits up to `timeoutMs` (default
   * 10,000) for leases and running destroys, and returns what is still outstanding. A resource that is released later is
   * destroyed then. May be called again to wait longer. Throws PoolOptionError.
   */
  close({ timeoutMs = 10_000 }: { readonly timeoutMs?: number } = {}): Promise<CloseReport> {
    checkDurationMs('timeoutMs', timeoutMs);
    this.#beginClose();
    return new Promise((resolve) => {
      const finish = () => {
        cancelTimer();
        this.#closers.delete(finish);
        resolve(this.#stock.outstanding);
      };
      const empty = this.#stock.size === 0;
      const cancelTimer = this.#after(empty ? Number.POSITIVE_INFINITY : timeoutMs, finish);
      if (empty) finish();
      else this.#closers.add(finish);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  get statistics(): PoolStatistics {
    return { ...this.#stock.levels, waiting: this.#line.size, ...this.#ledger.counts };
  }

  #waiter(
    resolve: (lease: Lease<T>) => void,
    reject: (error: unknown) => void,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Waiter<T> {
    const unlisten = signal && onAbort(signal, () => this.#giveUp(waiter, 'aborted', signal.reason));
    const cancelTimer = this.#after(timeoutMs, () => {
      this.#giveUp(
        waiter,
        'timed-out',
        new PoolTimeoutError(`${this.#describe()}: no resource became available within ${timeoutMs} ms`),
      );
    });
    const waiter: Waiter<T> = {
      joinedAtMs: this.#options.clock.now(),
      signal,
      resolve,
      reject,
      stopWatching: () => {
        cancelTimer();
        unlisten?.();
      },
      supply: undefined,
      order: 0,
      inLine: false,
      previous: undefined,
      next: undefined,
    };
    return waiter;
  }

  #giveUp(waiter: Waiter<T>, type: 'aborted' | 'timed-out', error: unknown): void {
    this.#dismiss(waiter, error);
    this.#ledger.record({ type, waitedMs: this.#options.clock.now() - waiter.joinedAtMs });
  }

  #dismiss(waiter: Waiter<T>, error: unknown): void {
    this.#line.leave(waiter);
    waiter.stopWatching();
    waiter.reject(error);
  }

  #deliver(entry: Entry<T>, now: number): void {
    const waiter = known(this.#line.takeFirst(), 'a resource was delivered although nobody waits');
    waiter.stopWatching();
    waiter.resolve(this.#lend(entry, now - waiter.joinedAtMs, waiter.signal));
  }

  #lendIdle(signal: AbortSignal | undefined): Lease<T> | undefined {
    if (this.#line.size > 0) return undefined;
    const entry = this.#stock.take();
    return entry === undefined ? undefined : this.#lend(entry, 0, signal);
  }

  #lend(entry: Entry<T>, waitedMs: number, signal: AbortSignal | undefined): Lease<T> {
    this.#stock.lent(entry);
    const lease = new Lease(this.#owner, entry, signal);
    this.#ledger.acquired(waitedMs);
    return lease;
  }

  #beginClose(): void {
    if (this.#closing) return;
    this.#closing = true;
    const closed = this.#closedError();
    for (let waiter = this.#line.first; waiter !== undefined; waiter = this.#line.first) this.#dismiss(waiter, closed);
    this.#stock.close(closed);
  }

  #after(delayMs: number, callback: () => void): Cancel {
    return delayMs === Number.POSITIVE_INFINITY ? () => {} : this.#options.clock.schedule(delayMs, callback);
  }

  #closedError(): PoolClosedError {
    return new PoolClosedError(`${this.#options.name} is closed`);
  }

  #describe(): string {
    const { size, leased, idle, creating, recycling, destroying } = this.#stock.levels;
    const busy = Object.entries({ created: creating, checked: recycling, destroyed: destroying })
      .filter(([, count]) => count > 0)
      .map(([verb, count]) => `${count} being ${verb}, `)
      .join('');
    const { name, max } = this.#options;
    return `${name} (${size} of ${max} resources, ${leased} leased, ${idle} idle, ${busy}${this.#line.size} waiting)`;
  }
}
