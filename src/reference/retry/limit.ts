import { onAbort } from '../../runtime/abort.ts';
import type { Cancel, Clock } from '../../runtime/clock.ts';

/** Rejection of `race` when the limit ends it. */
export const INTERRUPTED = Symbol('interrupted');

export type Ending = 'aborted' | 'deadline';

/** Ends an operation by signal or deadline. Only one `race` or `pause` may be pending. */
export class Limit {
  readonly #clock: Clock;
  readonly #dueMs: number;
  readonly #unlisten: Cancel | undefined;
  #cancelTimer: Cancel | undefined;
  #ended: Ending | undefined;
  #reason: unknown;
  #controller: AbortController | undefined;
  #interrupt: (() => void) | undefined;

  /** @param deadlineMs time from now, at most 2^31 - 1; <= 0 means expired, Infinity no limit */
  constructor(clock: Clock, signal: AbortSignal | undefined, deadlineMs: number) {
    this.#clock = clock;
    this.#dueMs = deadlineMs === Number.POSITIVE_INFINITY ? deadlineMs : clock.now() + deadlineMs;
    if (signal?.aborted === true) this.#ended = 'aborted';
    else if (deadlineMs <= 0) this.#ended = 'deadline';
    if (this.#ended !== undefined) return;
    if (signal !== undefined) this.#unlisten = onAbort(signal, () => this.#end('aborted', signal.reason));
    if (deadlineMs !== Number.POSITIVE_INFINITY) {
      this.#cancelTimer = clock.schedule(deadlineMs, () => this.#endByDeadline());
    }
  }

  get ended(): Ending | undefined {
    return this.#ended;
  }

  /** Returns why no further attempt may begin. Reads the clock, because the timer may be late. */
  check(): Ending | undefined {
    if (this.#ended === undefined && this.remainingMs <= 0) this.#endByDeadline();
    return this.#ended;
  }

  /** Milliseconds to the deadline, or Infinity. */
  get remainingMs(): number {
    return this.#dueMs === Number.POSITIVE_INFINITY ? this.#dueMs : this.#dueMs - this.#clock.now();
  }

  /** Aborts when the limit ends. Made on first use, because most operations never read it. */
  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#ended !== undefined) this.#controller.abort(this.#reason);
    }
    return this.#controller.signal;
  }

  /** Settles as `work` does, or rejects with INTERRUPTED when the limit ends. */
  race<T>(work: Promise<T>): Promise<T> {
    if (this.#unlisten === undefined && this.#cancelTimer === undefined) return work;
    return new Promise<T>((resolve, reject) => {
      const interrupt = () => reject(INTERRUPTED);
      if (this.#ended !== undefined) interrupt();
      this.#interrupt = interrupt;
      work.then(resolve, reject);
    });
  }

  /** Resolves after `delayMs` or when the limit ends. 0 is the next turn of the event loop. */
  pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = delayMs === 0 ? this.#clock.scheduleImmediate(resolve) : this.#clock.schedule(delayMs, resolve);
      this.#interrupt = () => {
        cancel();
        resolve();
      };
    });
  }

  close(): void {
    this.#cancelTimer?.();
    this.#unlisten?.();
  }

  #endByDeadline(): void {
    this.#end('deadline', new DOMException('the deadline passed', 'TimeoutError'));
  }

  #end(ending: Ending, reason: unknown): void {
    if (this.#ended !== undefined) return;
    this.#ended = ending;
    this.#reason = reason;
    this.#interrupt?.();
    this.#controller?.abort(reason);
  }
}
