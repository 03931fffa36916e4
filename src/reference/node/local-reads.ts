// Reads this node's database. Lookups run in the node's own thread, for a short time in each turn
// of the event loop. Other reads go to reader processes, and those that wait together share a round
// trip. Only one of the two readers may stay with a long read while other reads wait.

import { known } from '../../runtime/assert.ts';
import { type Clock, every } from '../../runtime/clock.ts';
import { RingQueue } from '../../runtime/ring-queue.ts';
import type { Pool } from '../pool/pool.ts';
import type { CallContext } from '../rpc/backend.ts';
import type { LookUp } from '../store/lookups.ts';
import type { StatementOutcome } from '../store/outcome.ts';
import type { Read, Reader, Store } from '../store/store.ts';
import type { RequestTrace } from './request-trace.ts';

/** Once lookups have run for this long, the event loop gets a turn. */
const LOOKUPS_MS = 2;

/** A read that runs this long is slow. The reads after it may then take another reader. */
const SLOW_MS = 20;

/** A read that runs this long gives way if the other reader has a long read too. */
const LONG_MS = 500;

/** Limits per round trip. Reads that a reader skips are resent, so sending must be cheap. */
const TRIP_READS = 64;
const TRIP_BYTES = 64 << 10;

export type TripReader = Pick<Reader, 'queryAll'>;

export interface LocalRead extends Read {
  readonly room?: CallContext['room'];
  readonly trace?: RequestTrace | undefined;
  readonly resolve: (outcome: StatementOutcome) => void;
  readonly reject: (error: unknown) => void;
  /** Set by LocalReads when the caller stops waiting. */
  isOver?: boolean;
  /** Set by LocalReads when the read was stopped to make room. It then starts again later. */
  gaveWay?: boolean;
}

export interface LocalReadsOptions {
  /** A simulated store never delays a commit, so it has no `prepareRead`. */
  readonly store: Pick<Store, 'lookups'> & Partial<Pick<Store, 'prepareRead'>>;
  readonly readers: Pick<Pool<TripReader>, 'with'>;
  readonly clock: Clock;
  /** Receives the duration of each read. */
  readonly onRead: (seconds: number) => void;
}

export class LocalReads {
  readonly #options: LocalReadsOptions;
  readonly #arrived = new RingQueue<LocalRead>();
  /** Reads that need a reader, oldest first, each with the trip that it is on. */
  readonly #line = new Map<LocalRead, readonly LocalRead[] | undefined>();
  #spentMs = 0;
  #awaitsReader = false;
  /** The one long read that keeps its reader. */
  #long: LocalRead | undefined;

  constructor(options: LocalReadsOptions) {
    this.#options = options;
  }

  /** The read sees everything that is applied now. Its parameters must be valid. */
  add(read: LocalRead): void {
    const prepared = this.#options.store.prepareRead?.();
    if (prepared === undefined) return this.#enqueue(read);
    prepared.then(
      () => this.#enqueue(read),
      (error: unknown) => this.#fail(read, error),
    );
  }

  #enqueue(read: LocalRead): void {
    this.#arrived.push(read);
    if (this.#arrived.length === 1) void Promise.resolve().then(() => this.#lookUpAll());
  }

  /** Abandons a read. If it is slow and already running, its reader is killed. */
  drop(read: LocalRead): void {
    read.isOver = true;
    this.#line.delete(read);
  }

  #lookUpAll(): void {
    const { store, clock } = this.#options;
    store.lookups.together((lookUp) => {
      while (this.#arrived.length > 0 && this.#spentMs < LOOKUPS_MS) {
        const read = this.#arrived.shift() as LocalRead;
        if (!read.isOver && this.#hasRoom(read)) this.#lookUp(read, lookUp);
      }
    });
    this.#dispatch();
    if (this.#arrived.length === 0) return;
    clock.scheduleImmediate(() => {
      this.#spentMs = 0;
      this.#lookUpAll();
    });
  }

  #lookUp(read: LocalRead, lookUp: LookUp): void {
    const { clock } = this.#options;
    read.trace?.beginRead();
    const beganMs = clock.now();
    const outcome = lookUp(read.sql, read.params);
    const tookMs = clock.now() - beganMs;
    this.#spentMs += tookMs;
    if (outcome !== undefined) return this.#answer(read, outcome, tookMs);
    read.trace?.waitForReader();
    this.#line.set(read, undefined);
  }

  /** If the caller is not consuming its answers, defers the read until it catches up. */
  #hasRoom(read: LocalRead): boolean {
    const room = read.room?.();
    if (room === undefined) return true;
    this.#line.delete(read);
    void room.then(() => !read.isOver && this.add(read));
    return false;
  }

  #answer(read: LocalRead, outcome: StatementOutcome, tookMs: number): void {
    if (read.isOver) return;
    this.drop(read);
    this.#options.onRead(tookMs / 1_000);
    read.trace?.endRead();
    read.resolve(outcome);
  }

  #fail(read: LocalRead, error: unknown): void {
    this.drop(read);
    read.reject(error);
  }

  /** The reads that could start now. */
  *#waiting(): Generator<LocalRead> {
    for (const [read, trip] of this.#line) if (trip === undefined && !(read.gaveWay && this.#long)) yield read;
  }

  /**
   * The order in which reads start. While long reads pile up, the newest come first: each older one
   * may be another long read, and it takes LONG_MS to find out.
   */
  #nextReads(): Iterable<LocalRead> {
    return this.#long !== undefined && [...this.#line.keys()].some((read) => read.gaveWay === true && read !== this.#long)
      ? [...this.#waiting()].reverse()
      : this.#waiting();
  }

  #dispatch(): void {
    if (this.#awaitsReader || this.#waiting().next().done === true) return;
    this.#awaitsReader = true;
    const use = (reader: TripReader) => {
      this.#awaitsReader = false;
      const trip = this.#nextTrip();
      this.#dispatch();
      return trip.length > 0 ? this.#travel(reader, trip) : undefined;
    };
    this.#options.readers.with(use, { timeoutMs: Infinity }).then(
      () => this.#dispatch(),
      (error: unknown) => {
        this.#awaitsReader = false;
        for (const read of this.#waiting()) this.#fail(read, error);
      },
    );
  }

  #nextTrip(): readonly LocalRead[] {
    const trip: LocalRead[] = [];
    let bytes = 0;
    for (const read of this.#nextReads()) {
      if (read.gaveWay && trip.length > 0) break;
      if (!this.#hasRoom(read)) continue;
      this.#line.set(read, trip);
      trip.push(read);
      if (read.gaveWay) this.#long = read;
      bytes += sizeOf(read);
      if (read.gaveWay || trip.length === TRIP_READS || bytes > TRIP_BYTES) break;
    }
    return trip;
  }

  /** Never rejects. If the reader fails, only the running read fails with it. */
  async #travel(reader: TripReader, trip: readonly LocalRead[]): Promise<void> {
    const { clock } = this.#options;
    const kill = new AbortController();
    let at = 0;
    let beganMs = clock.now();
    const running = () => known(trip[at], 'a reader answers each read once');
    const stopWatching = every(clock, SLOW_MS, () => {
      if (clock.now() - beganMs < SLOW_MS) return;
      this.#release(trip, at + 1);
      if (running().isOver || (clock.now() - beganMs >= LONG_MS && this.#givesWay(running()))) kill.abort();
      this.#dispatch();
    });
    const onOutcome = (outcome: StatementOutcome) => {
      this.#answer(running(), outcome, clock.now() - beganMs);
      beganMs = clock.now();
      at++;
    };
    for (const { trace } of trip) trace?.beginRead();
    await reader.queryAll(trip, onOutcome, kill.signal).catch((error: unknown) => {
      if (!kill.signal.aborted) this.#fail(running(), error);
    });
    stopWatching();
    if (this.#long !== undefined && trip.includes(this.#long)) this.#long = undefined;
    this.#release(trip, at);
  }

  /** Decides whether a long read must stop. One always goes on, so each gets its turn. */
  #givesWay(read: LocalRead): boolean {
    this.#long ??= read;
    if (this.#long === read || this.#waiting().next().done === true) return false;
    read.gaveWay = true;
    return true;
  }

  /** Requeues the reads of a trip, from position `from` on. They keep their places. */
  #release(trip: readonly LocalRead[], from: number): void {
    for (const read of trip.slice(from)) {
      if (this.#line.get(read) !== trip) continue;
      this.#line.set(read, undefined);
      read.trace?.waitForReader();
    }
  }
}

/** Approximate bytes. */
function sizeOf({ sql, params }: Read): number {
  let bytes = sql.length;
  for (const value of params) bytes += 8 + (typeof value === 'string' || value instanceof Uint8Array ? value.length : 0);
  return bytes;
}
