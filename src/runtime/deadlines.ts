// Deadlines of many operations with a single timer. All operations have the same timeout, so their deadlines expire in the order
// in which they were set. A linked list therefore suffices, and an operation needs no timer, closure or search of its own.

import type { Cancel, Clock } from './clock.ts';

/** An item with a deadline. Extend this class, because the list stores its links in these fields. */
export abstract class Timed {
  /** Deadline by the list's clock; undefined while the item is in no list. */
  dueMs: number | undefined = undefined;
  before: Timed | undefined = undefined;
  behind: Timed | undefined = undefined;

  /** Called at the deadline, after the item was removed from the list. */
  abstract timeIsUp(): void;
}

/** A list of deadlines. Invariant: members are in the order of `dueMs`. */
export class Deadlines {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  #first: Timed | undefined;
  #last: Timed | undefined;
  #cancelTimer: Cancel | undefined;

  /** @param timeoutMs timeout of each member, counted from `add` */
  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /** @param nowMs the clock's reading, if the caller has just taken it */
  add(member: Timed, nowMs = this.#clock.now()): void {
    member.dueMs = nowMs + this.#timeoutMs;
    member.before = this.#last;
    member.behind = undefined;
    if (this.#last === undefined) this.#first = member;
    else this.#last.behind = member;
    this.#last = member;
    if (this.#cancelTimer === undefined) this.#wait(this.#timeoutMs);
  }

  /** Does nothing if the member is not in a list. */
  remove(member: Timed): void {
    if (member.dueMs === undefined) return;
    const { before, behind } = member;
    if (before === undefined) this.#first = behind;
    else before.behind = behind;
    if (behind === undefined) this.#last = before;
    else behind.before = before;
    member.dueMs = undefined;
    member.before = undefined;
    member.behind = undefined;
  }

  /** Members that have not expired, oldest first. */
  members(): Timed[] {
    const members: Timed[] = [];
    for (let member = this.#first; member !== undefined; member = member.behind) members.push(member);
    return members;
  }

  /** Stops the timer, so that no deadline expires any more. */
  close(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  /**
   * Starts the list's only timer. Removing an item does not cancel the timer. When the timer fires, it checks the item that is
   * the oldest at that time.
   */
  #wait(delayMs: number): void {
    this.#cancelTimer = this.#clock.scheduleBackground(delayMs, () => {
      const nowMs = this.#clock.now();
      for (let first = this.#first; first?.dueMs !== undefined; first = this.#first) {
        if (first.dueMs > nowMs) {
          this.#wait(first.dueMs - nowMs);
          return;
        }
        this.remove(first);
        first.timeIsUp();
      }
      this.#cancelTimer = undefined;
    });
  }
}

/** Limit on the number of different timeouts that are remembered, because users may compute one for each request. */
const MAX_TIMEOUTS = 100;

/** The lists of deadlines for operations whose timeouts differ. */
export class DeadlineLists {
  readonly #clock: Clock;
  readonly #byTimeoutMs = new Map<number, Deadlines>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the list for one timeout. */
  get(timeoutMs: number): Deadlines {
    let deadlines = this.#byTimeoutMs.get(timeoutMs);
    if (deadlines === undefined) {
      // A list that is evicted here keeps its timer, so its members still time out.
      if (this.#byTimeoutMs.size === MAX_TIMEOUTS) this.#byTimeoutMs.clear();
      deadlines = new Deadlines(this.#clock, timeoutMs);
      this.#byTimeoutMs.set(timeoutMs, deadlines);
    }
    return deadlines;
  }

  /** Members that have not expired. */
  members(): Timed[] {
    return [...this.#byTimeoutMs.values()].flatMap((deadlines) => deadlines.members());
  }

  /** Stops the timers. */
  close(): void {
    for (const deadlines of this.#byTimeoutMs.values()) deadlines.close();
  }
}
