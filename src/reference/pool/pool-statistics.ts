export type DestroyReason = 'idle' | 'lifetime' | 'recycle' | 'discarded' | 'leaked' | 'late' | 'closed';

export type PoolEvent =
  /** A resource was lent. `waitedMs` is 0 if one was ready. */
  | { readonly type: 'acquired'; readonly waitedMs: number }
  | { readonly type: 'created'; readonly tookMs: number }
  | { readonly type: 'create-failed'; readonly error: unknown }
  | { readonly type: 'recycle-failed'; readonly error: unknown }
  /** `detail` is the reason given to `discard`. 'late' means that `create` had timed out. */
  | { readonly type: 'destroyed'; readonly reason: DestroyReason; readonly detail?: unknown }
  | { readonly type: 'destroy-failed'; readonly error: unknown }
  /** A caller stopped waiting, because of its deadline or its signal. */
  | { readonly type: 'timed-out'; readonly waitedMs: number }
  | { readonly type: 'aborted'; readonly waitedMs: number }
  /** A caller was refused because of `maxWaiters`. */
  | { readonly type: 'refused' };

/** The first group has current values, the second has totals since the pool was made. */
export interface PoolStatistics {
  /** All resources, including those being checked, made or destroyed. Never above `max`. */
  readonly size: number;
  readonly idle: number;
  readonly leased: number;
  readonly recycling: number;
  readonly creating: number;
  readonly destroying: number;
  readonly waiting: number;

  readonly acquired: number;
  readonly created: number;
  readonly createFailures: number;
  readonly destroyed: number;
  readonly destroyFailures: number;
  readonly recycleFailures: number;
  readonly timeouts: number;
  readonly aborted: number;
  readonly refused: number;
  /** Leases that were garbage-collected without a release. Each is a bug in the caller. */
  readonly leaked: number;
  /** Milliseconds that callers waited for the resources that they got. */
  readonly waitTotalMs: number;
  /** Exceptions from `onEvent`. */
  readonly listenerErrors: number;
}

type Counts = Omit<PoolStatistics, 'size' | 'idle' | 'leased' | 'recycling' | 'creating' | 'destroying' | 'waiting'>;

const COUNTED_AS = {
  created: 'created',
  'create-failed': 'createFailures',
  'recycle-failed': 'recycleFailures',
  destroyed: 'destroyed',
  'destroy-failed': 'destroyFailures',
  'timed-out': 'timeouts',
  aborted: 'aborted',
  refused: 'refused',
} as const satisfies Record<Exclude<PoolEvent['type'], 'acquired'>, keyof Counts>;

export class Ledger {
  readonly #listener: ((event: PoolEvent) => void) | undefined;
  readonly #counts: { -readonly [K in keyof Counts]: number } = {
    acquired: 0,
    created: 0,
    createFailures: 0,
    destroyed: 0,
    destroyFailures: 0,
    recycleFailures: 0,
    timeouts: 0,
    aborted: 0,
    refused: 0,
    leaked: 0,
    waitTotalMs: 0,
    listenerErrors: 0,
  };

  constructor(listener: ((event: PoolEvent) => void) | undefined) {
    this.#listener = listener;
  }

  get counts(): Counts {
    return { ...this.#counts };
  }

  /** Separate from `record` to allocate nothing without a listener, because this path is hot. */
  acquired(waitedMs: number): void {
    this.#counts.acquired++;
    this.#counts.waitTotalMs += waitedMs;
    if (this.#listener !== undefined) this.#tell({ type: 'acquired', waitedMs });
  }

  record(event: Exclude<PoolEvent, { type: 'acquired' }>): void {
    this.#counts[COUNTED_AS[event.type]]++;
    if (event.type === 'destroyed' && event.reason === 'leaked') this.#counts.leaked++;
    this.#tell(event);
  }

  #tell(event: PoolEvent): void {
    try {
      this.#listener?.(event);
    } catch {
      this.#counts.listenerErrors++;
    }
  }
}

/** What was left when `close` reached its time limit. All zero after a complete close. */
export interface CloseReport {
  readonly leased: number;
  readonly creating: number;
  readonly destroying: number;
}
