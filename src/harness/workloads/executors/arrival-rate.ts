import { deferred } from '../../../runtime/deferred.ts';
import type { Random } from '../../../runtime/random.ts';
import { duration, integer, oneOf } from '../../options/options.ts';
import type { Executor, ExecutorContext, User } from './executor.ts';
import type { LoadData } from './executor-kind.ts';
import { DUE_TOLERANCE_MS, Pacer } from './pacer.ts';
import { type Arrivals, evenArrivals, poissonArrivals, type RateProfile } from './schedule.ts';
import { arrivalsOfShare, partOf, type Share } from './share.ts';

export const MAX_VIRTUAL_USERS = 100_000;
const MAX_RETRIES = 10;

export const ARRIVAL_OPTIONS = deferred(() => ({
  /** The period that rates refer to. Default '1s'. */
  timeUnit: duration({ zero: 'refused' }).default(1_000),
  /** Virtual users that are ready at the start. Each does one operation at a time. */
  preAllocatedVUs: integer(1, MAX_VIRTUAL_USERS),
  /** Maximum number of virtual users. An arrival that finds no free user is dropped. Default `preAllocatedVUs`. */
  maxVUs: integer(1, MAX_VIRTUAL_USERS).optional(),
  /** Whether gaps between arrivals are equal, or random with that mean. Default 'even'. */
  arrivals: oneOf('even', 'poisson').default('even'),
  /**
   * How often a user retries a failed operation, without a pause. Each retry counts as a new operation. A status below 500, other
   * than 408 and 429, is not retried. Default 0.
   * @remarks A flow counts as failed if one of its requests did.
   */
  retries: integer(0, MAX_RETRIES).optional(),
}));

export interface ArrivalData {
  readonly durationMs: number;
  readonly timeUnitMs: number;
  readonly preAllocatedVUs: number;
  readonly maxVUs: number;
  readonly arrivals: 'even' | 'poisson';
  readonly retries?: number | undefined;
}

export function userProblems(path: string, { preAllocatedVUs, maxVUs }: ArrivalData): string[] {
  return maxVUs < preAllocatedVUs ? [`${path}.maxVUs must be at least preAllocatedVUs (${preAllocatedVUs}), not ${maxVUs}`] : [];
}

/**
 * Returns the load with one generator's share of the users. The rate is not divided: arrivals go to the generators in turn, which
 * keeps the timing of the arrivals.
 */
export function partOfUsers<T extends ArrivalData>(load: T, share: Share): T {
  return { ...load, preAllocatedVUs: partOf(load.preAllocatedVUs, share), maxVUs: partOf(load.maxVUs, share) };
}

export function withAllUsers<T extends ArrivalData>(load: T, users: number): T {
  return { ...load, preAllocatedVUs: users, maxVUs: users };
}

/** Returns the load with enough users for `factor` times its rate. A lower rate keeps the users. */
export function withUsersFor<T extends ArrivalData>(load: T, factor: number): T {
  const scaled = (users: number) => Math.min(MAX_VIRTUAL_USERS, Math.ceil(users * Math.max(1, factor)));
  return { ...load, preAllocatedVUs: scaled(load.preAllocatedVUs), maxVUs: scaled(load.maxVUs) };
}

export function arrivalsOf({ arrivals }: ArrivalData, profile: RateProfile, random: Random, offset?: number): Arrivals {
  return arrivals === 'poisson' ? poissonArrivals(profile, random) : evenArrivals(profile, offset);
}

export function perSecond(rate: number, { timeUnitMs }: ArrivalData): number {
  return (rate * 1_000) / timeUnitMs;
}

/**
 * Maximum overdue arrivals to start in one turn of the event loop, about 15 ms of work. A delayed generator has long turns, in
 * which many arrivals become due. With a lower limit, that generator would never catch up.
 */
const MAX_DUE_PER_TURN = 1_024;
/** Number of preallocated users that may be busy at once from the start. So many keep a fast server and a generator busy. */
const FIRST_CONCURRENCY = 32;
/** Maximum growth of the concurrency in one turn of the event loop. */
const GROWTH_PER_TURN = 4;
/** A late generator may keep an arrival waiting for at least this long, however few users the load has. */
const MIN_PATIENCE_MS = 1_000;

/**
 * Starts operations on schedule. Each arrival takes a free user, or a new one up to `maxVUs`.
 *
 * A generator that is 20 ms late at 20,000 a second has 400 overdue arrivals. Starting all at once would open 400 connections,
 * which makes it later still, and burdens a server that was never slow. So more users than ever before become busy only after a
 * turn of the event loop in which no operation has ended. Then the generator is waiting for the system, and not the reverse.
 */
export class ArrivalRate implements Executor {
  readonly #load: ArrivalData & LoadData;
  readonly #arrivals: Arrivals;
  readonly #context: ExecutorContext;
  readonly #pacer: Pacer;
  readonly #free: User[] = [];
  /** Number of retries since each user's last arrival, by the user's index. */
  readonly #retried: number[] = [];
  /** The next thing to wait for: an arrival or, after the last arrival, the end of the load. */
  #next: { readonly kind: 'arrival' | 'end'; readonly atMs: number };
  #running = true;
  /** Number of users that may be busy at once. It never falls. */
  #concurrency: number;
  #wasFreedInTurn = false;
  /**
   * An arrival that a late generator has kept waiting for longer is dropped, so that an overloaded generator ends on time. By then,
   * the overdue arrivals would occupy all of `maxVUs`.
   */
  readonly #patienceMs: number;

  constructor(load: ArrivalData & LoadData, profile: RateProfile, context: ExecutorContext) {
    this.#load = load;
    this.#arrivals = arrivalsOfShare(arrivalsOf(load, profile, context.random, context.arrivalOffset), context.share);
    this.#context = context;
    this.#pacer = new Pacer(context.clock, context.setAlarm, () => this.#issueDue());
    this.#next = this.#takeNext();
    this.#concurrency = Math.min(load.preAllocatedVUs, FIRST_CONCURRENCY);
    const meanGapMs = (load.durationMs * context.share.of) / profile.expectedArrivals;
    this.#patienceMs = Math.max(MIN_PATIENCE_MS, load.maxVUs * meanGapMs);
  }

  start(): void {
    // The schedule has begun, and allocating thousands of users would delay its first arrivals. The others are allocated on demand.
    for (let at = 0; at < this.#concurrency; at++) this.#free.push(this.#context.users.allocate());
    this.#wait();
  }

  stop(): void {
    if (!this.#running) return;
    this.#running = false;
    this.#pacer.cancel();
    this.#context.finished();
  }

  freed(user: User): void {
    if (this.#load.retries !== undefined && this.#retry(user, this.#load.retries)) return;
    this.#free.push(user);
    this.#wasFreedInTurn = true;
  }

  /** Returns whether the user has begun another operation. */
  #retry(user: User, limit: number): boolean {
    const count = this.#retried[user.index] ?? 0;
    const isRetried = user.mayRetry === true && count < limit;
    this.#retried[user.index] = isRetried ? count + 1 : 0;
    if (!isRetried) return false;
    const nowMs = this.#context.elapsedMs();
    this.#context.scheduled(nowMs);
    this.#context.users.begin(user, nowMs);
    return true;
  }

  #issueDue(): void {
    const dueMs = this.#context.elapsedMs() + DUE_TOLERANCE_MS;
    const mayGrow = !this.#wasFreedInTurn;
    const maxBusy = this.#concurrency + (mayGrow ? GROWTH_PER_TURN : 0);
    this.#wasFreedInTurn = false;
    for (let begun = 0; begun < MAX_DUE_PER_TURN && this.#running && this.#next.atMs <= dueMs; begun++) {
      const { kind, atMs } = this.#next;
      if (kind === 'end') {
        this.stop();
        return;
      }
      const hasUser = this.#busy < this.#load.maxVUs;
      const isHeld = hasUser && this.#busy >= maxBusy;
      if (isHeld && (mayGrow || dueMs - atMs <= this.#patienceMs)) break;
      this.#issue(atMs, hasUser && !isHeld);
      this.#next = this.#takeNext();
    }
    this.#concurrency = Math.max(this.#concurrency, this.#busy);
    if (this.#running) this.#wait();
  }

  get #busy(): number {
    return this.#context.users.count - this.#free.length;
  }

  #issue(atMs: number, canStart: boolean): void {
    const { users, waitMs } = this.#context;
    if (waitMs !== undefined && waitMs(atMs) > 0) return;
    this.#context.scheduled(atMs);
    if (canStart) users.begin(this.#free.pop() ?? users.allocate(), atMs);
    else this.#context.dropped(atMs);
  }

  #takeNext() {
    const { startTimeMs, durationMs } = this.#load;
    const arrivalMs = this.#arrivals();
    if (arrivalMs === undefined) return { kind: 'end', atMs: startTimeMs + durationMs } as const;
    return { kind: 'arrival', atMs: startTimeMs + arrivalMs } as const;
  }

  #wait(): void {
    this.#pacer.arm(this.#context.originMs + this.#next.atMs);
  }
}
