import { RingQueue } from '../../runtime/ring-queue.ts';

/**
 * What happens to a message that finds the mailbox full.
 * - `wait`: the sender waits for a place, first come, first served.
 * - `reject`: the sender gets a MailboxFullError.
 * - `drop-newest`: the message is dropped, and reported as undelivered (a dead letter).
 * - `drop-oldest`: the oldest message in the mailbox becomes a dead letter and makes room.
 */
export type FullPolicy = 'wait' | 'reject' | 'drop-newest' | 'drop-oldest';

export interface MailboxOptions<P extends FullPolicy = FullPolicy> {
  /** Maximum number of messages in the mailbox, an integer from 1 to 2^24. */
  readonly capacity: number;
  readonly whenFull: P;
}

const POLICIES: readonly FullPolicy[] = ['wait', 'reject', 'drop-newest', 'drop-oldest'];
const MAX_CAPACITY = 2 ** 24;

/** Throws RangeError for options that are out of range. */
export function checkMailboxOptions({ capacity, whenFull }: MailboxOptions): void {
  if (!Number.isInteger(capacity) || capacity < 1 || capacity > MAX_CAPACITY)
    throw new RangeError(`mailbox.capacity must be an integer from 1 to ${MAX_CAPACITY}, not ${capacity}`);
  if (!POLICIES.includes(whenFull))
    throw new RangeError(`mailbox.whenFull must be one of ${POLICIES.join(', ')}, not ${whenFull}`);
}

export type Admission<T> =
  | { readonly kind: 'stored' }
  /** `accepted` settles when the entry gets a place or the mailbox is emptied. */
  | { readonly kind: 'waiting'; readonly accepted: Promise<void> }
  | { readonly kind: 'rejected' }
  /** `entry` was dropped because the mailbox is full. Depending on the policy, it is the new entry or the oldest one. */
  | { readonly kind: 'dropped'; readonly entry: T };

/** A constant, so that the usual case allocates nothing and can be compared by identity. */
export const STORED = { kind: 'stored' } as const;

/** Measures how long entries stay in the mailbox. */
export interface WaitMeter {
  now(): number;
  waited(durationMs: number): void;
}

interface Waiter<T> {
  readonly entry: T;
  readonly admit: () => void;
  readonly refuse: (error: Error) => void;
}

/** A bounded queue. Senders wait in line only while it is full, so no entry overtakes another. */
export class Mailbox<T> {
  readonly capacity: number;
  readonly whenFull: FullPolicy;
  readonly #entries = new RingQueue<T>();
  readonly #meter: WaitMeter | undefined;
  readonly #storedAt: RingQueue<number> | undefined;
  #line: RingQueue<Waiter<T>> | undefined;

  constructor(options: MailboxOptions, meter?: WaitMeter) {
    this.capacity = options.capacity;
    this.whenFull = options.whenFull;
    this.#meter = meter;
    this.#storedAt = meter && new RingQueue<number>();
  }

  get depth(): number {
    return this.#entries.length;
  }

  /** Number of senders that wait for room in the mailbox, under the policy `wait`. */
  get waiting(): number {
    return this.#line === undefined ? 0 : this.#line.length;
  }

  add(entry: T): Admission<T> {
    if (this.#entries.length < this.capacity) {
      this.#store(entry);
      return STORED;
    }
    return this.#overflow(entry);
  }

  /** Removes the oldest entry, and gives its place to the sender that has waited longest. `depth` must be > 0. */
  take(): T {
    if (this.#meter !== undefined && this.#storedAt !== undefined)
      this.#meter.waited(this.#meter.now() - (this.#storedAt.shift() as number));
    const entry = this.#entries.shift() as T;
    if (this.#line !== undefined && this.#line.length > 0) {
      const next = this.#line.shift() as Waiter<T>;
      this.#store(next.entry);
      next.admit();
    }
    return entry;
  }

  /** Removes and returns all entries, oldest first. Senders in line get `error()`. */
  empty(error: () => Error): T[] {
    const entries: T[] = [];
    while (this.#entries.length > 0) {
      entries.push(this.#entries.shift() as T);
      this.#storedAt?.shift();
    }
    while (this.#line !== undefined && this.#line.length > 0) {
      const waiter = this.#line.shift() as Waiter<T>;
      entries.push(waiter.entry);
      waiter.refuse(error());
    }
    return entries;
  }

  #store(entry: T): void {
    this.#entries.push(entry);
    if (this.#meter !== undefined) this.#storedAt?.push(this.#meter.now());
  }

  #overflow(entry: T): Admission<T> {
    switch (this.whenFull) {
      case 'wait':
        return { kind: 'waiting', accepted: this.#wait(entry) };
      case 'reject':
        return { kind: 'rejected' };
      case 'drop-newest':
        return { kind: 'dropped', entry };
      case 'drop-oldest': {
        const oldest = this.#entries.shift() as T;
        this.#storedAt?.shift();
        this.#store(entry);
        return { kind: 'dropped', entry: oldest };
      }
    }
  }

  #wait(entry: T): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#line ??= new RingQueue();
    this.#line.push({ entry, admit: resolve, refuse: reject });
    return promise;
  }
}
