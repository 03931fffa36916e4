import type { Cancel, Clock } from '../../runtime/clock.ts';
import { ManagerTimeoutError } from './pool-errors.ts';
import type { Supply, Waiter } from './waiting-line.ts';

export interface JobOutcome<R> {
  /** The call's signal is aborted, by its deadline or because the pool closes. */
  readonly abandoned?: () => void;
  /** The deadline passed, and the job is abandoned. Called once at most, before the others. */
  overdue(error: ManagerTimeoutError): void;
  /** The call settled. If the job is `abandoned`, nobody waits for the result. */
  succeeded(result: R): void;
  failed(error: unknown): void;
}

/** A create or an asynchronous recycle, with its deadline. */
export class Job<T> implements Supply<T> {
  waiter: Waiter<T> | undefined = undefined;
  readonly startedAtMs: number;
  #abandoned = false;
  #cancelTimer: Cancel = () => {};
  #onAbandoned: (() => void) | undefined;
  readonly #controller = new AbortController();

  constructor(clock: Clock) {
    this.startedAtMs = clock.now();
  }

  get abandoned(): boolean {
    return this.#abandoned;
  }

  start<R>(
    clock: Clock,
    what: string,
    timeoutMs: number,
    call: (signal: AbortSignal) => Promise<R>,
    outcome: JobOutcome<R>,
  ): void {
    this.#onAbandoned = outcome.abandoned;
    if (timeoutMs !== Number.POSITIVE_INFINITY) {
      this.#cancelTimer = clock.schedule(timeoutMs, () => {
        const error = new ManagerTimeoutError(`${what} took longer than ${timeoutMs} ms`);
        this.abandon(error);
        outcome.overdue(error);
      });
    }
    void this.#run(call, outcome);
  }

  /** Aborts the call's signal with `reason` and cancels the deadline. */
  abandon(reason: unknown): void {
    if (this.#abandoned) return;
    this.#abandoned = true;
    this.#cancelTimer();
    this.#onAbandoned?.();
    this.#controller.abort(reason);
  }

  async #run<R>(call: (signal: AbortSignal) => Promise<R>, outcome: JobOutcome<R>): Promise<void> {
    let result: R;
    try {
      result = await call(this.#controller.signal);
    } catch (error) {
      this.#cancelTimer();
      outcome.failed(error);
      return;
    }
    this.#cancelTimer();
    outcome.succeeded(result);
  }
}
