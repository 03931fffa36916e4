import type { Cancel } from '../../../runtime/clock.ts';
import { MAX_PER_TURN } from './executor.ts';
import type { ExecutorContext, User } from './executor.ts';

/**
 * Pause after a request is refused immediately. A system that is down refuses without delay, and the users would take the CPU
 * time that the system needs to recover.
 */
export const REFUSED_PAUSE_MS = 10;
const REFUSED_WITHIN_MS = 1;

/** Users that begin their next operation when the last one has ended, until the load ends. */
export class ClosedLoop {
  readonly #context: ExecutorContext;
  readonly #endMs: number;
  readonly #mayBegin: (user: User) => boolean;
  readonly #timers = new Set<Cancel>();
  #cancelTurn: Cancel | undefined;
  #begunThisTurn = 0;
  #nextTurn: { readonly user: User; readonly freeAtMs: number }[] = [];
  /** Number of users in the pause after a refusal. */
  #refused = 0;
  #running = true;

  /** @param mayBegin whether a user may begin its next operation. If not, the user waits for `begin` */
  constructor(endMs: number, context: ExecutorContext, mayBegin: (user: User) => boolean) {
    this.#endMs = endMs;
    this.#context = context;
    this.#mayBegin = mayBegin;
    context.watchWaiting?.(() => (this.#running ? this.#nextTurn.length + this.#refused : 0));
  }

  /** Calls `onStart` when the load starts, and stops when it ends. */
  start(startTimeMs: number, onStart: () => void): void {
    this.at(this.#endMs, () => this.stop());
    this.at(startTimeMs, onStart);
  }

  stop(): void {
    if (!this.#running) return;
    this.#running = false;
    this.#cancelTurn?.();
    for (const cancel of this.#timers) cancel();
    this.#context.finished();
  }

  /** Starts the next operation of a free user. */
  begin(user: User, freeAtMs: number): void {
    if (!this.#running || freeAtMs >= this.#endMs) return;
    const waitMs = this.#context.waitMs?.(freeAtMs) ?? 0;
    if (waitMs > 0) {
      // Round up, so that the instant lies within the next slice.
      const dueMs = Math.floor(freeAtMs + waitMs) + 1;
      this.at(dueMs, () => this.begin(user, this.#context.elapsedMs()));
      return;
    }
    // Limit how many operations begin in one turn of the event loop, because immediate responses would chain in microtasks and
    // starve the event loop.
    this.#cancelTurn ??= this.#context.clock.scheduleImmediate(() => this.#turn());
    if (this.#begunThisTurn >= MAX_PER_TURN) {
      this.#nextTurn.push({ user, freeAtMs });
      return;
    }
    if (!this.#mayBegin(user)) return;
    this.#begunThisTurn++;
    this.#context.scheduled(freeAtMs);
    this.#context.users.begin(user, freeAtMs);
  }

  freed(user: User): void {
    const refused = user.metOutage && user.endedMs - user.sentMs < REFUSED_WITHIN_MS;
    if (!refused) return this.begin(user, user.endedMs);
    this.#refused++;
    this.at(user.endedMs + REFUSED_PAUSE_MS, () => {
      this.#refused--;
      this.begin(user, this.#context.elapsedMs());
    });
  }

  /** Calls back `atMs` after the scenario's start, or at once if that time has passed. `stop` cancels the callback. */
  at(atMs: number, callback: () => void): Cancel {
    if (!this.#running) return () => {};
    const cancelTimer = this.#context.clock.schedule(Math.max(0, atMs - this.#context.elapsedMs()), () => {
      this.#timers.delete(cancel);
      callback();
    });
    const cancel = () => {
      this.#timers.delete(cancel);
      cancelTimer();
    };
    this.#timers.add(cancel);
    return cancel;
  }

  #turn(): void {
    this.#cancelTurn = undefined;
    this.#begunThisTurn = 0;
    const waiting = this.#nextTurn;
    this.#nextTurn = [];
    for (const { user, freeAtMs } of waiting) this.begin(user, freeAtMs);
  }
}

export function beginAll(vus: number, loop: ClosedLoop, context: ExecutorContext): void {
  for (let at = 0; at < vus; at++) loop.begin(context.users.allocate(), context.elapsedMs());
}
