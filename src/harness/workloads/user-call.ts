// One call of a user's function, such as an iteration, and the stray errors of the code that it starts.

import type { AnyContext } from '../../telemetry/current-context.ts';
import { systemClock } from '../../runtime/clock.ts';
import { inheritSources } from './error-sources.ts';
import { failureOf, stackOf } from './function-errors.ts';
import { currentOwner, findCallSite, isHandedOver, markHandedOver, ownedBy, type StrayErrorOwner } from './stray-errors.ts';

const REJECTION_HINT = 'no code awaited or caught this error: is an await missing?';
const EXCEPTION_HINT = 'it was thrown in a timer or callback: wrap that in a promise, and await it';
/** Limit on the quoted message. It leaves room for the source location and the hint within the limit of a message. */
const MAX_QUOTED_LENGTH = 600;

/**
 * Wraps an error that no code handled. It has that error's code and stack, and its message adds the source location and a hint.
 */
export class UnhandledError extends Error {
  override readonly name = 'UnhandledError';
  readonly code: string;

  /** @param isRejection false for an uncaught exception */
  constructor(error: unknown, isRejection: boolean) {
    const { code, message } = failureOf(error);
    const origin = error instanceof Error && stackOf(error) !== undefined ? error : findCallSite(error);
    const place = origin && stackOf(origin)?.split('\n')[0];
    // Results keep only the first stack trace of each message, so each source location needs a distinct message.
    super(
      `${message.slice(0, MAX_QUOTED_LENGTH)}${place === undefined ? '' : `, ${place}`}; ${isRejection ? REJECTION_HINT : EXCEPTION_HINT}`,
    );
    this.code = code;
    inheritSources(this, error);
    this.stack = origin?.stack ?? '';
  }
}

export type LateErrorListener = (error: Error) => void;

/** Makes the current call fail with `error`, even if the user's code catches it. Returns `error`. */
export function failCurrentCall(error: Error): Error {
  const owner = currentOwner();
  if (owner instanceof UserCall) owner.fail(error);
  return markHandedOver(error);
}

export class UserCall implements StrayErrorOwner {
  /** Called at an uncaught exception, after which the function may wait for ever. */
  onException: (() => void) | undefined = undefined;
  readonly #onLate: LateErrorListener;
  /**
   * Stray errors, by promise. They count only when the user's function ends, because until then the function may still await a
   * rejected promise.
   */
  #errors: Map<Promise<unknown> | undefined, unknown> | undefined = undefined;
  #mistake: Error | undefined = undefined;
  #mayHaveRejections = false;
  #state: 'running' | 'succeeded' | 'failed' | 'closed' = 'running';

  /** @param onLate receives the first stray error after `end` */
  constructor(onLate: LateErrorListener) {
    this.#onLate = onLate;
  }

  run<T>(work: () => T, trace?: AnyContext): T {
    return ownedBy(this, work, trace);
  }

  caught(error: unknown, promise: Promise<unknown> | undefined): void {
    if (this.#state === 'running') {
      this.#errors ??= new Map();
      if (this.#errors.has(promise)) return;
      this.#errors.set(promise, error);
      if (promise === undefined) this.onException?.();
      return;
    }
    // Ignore the error if the call is closed. Also ignore errors of the requests and steps that a failed call left behind, so
    // that the call's failure is not counted twice.
    if (this.#state === 'closed' || (this.#state === 'failed' && isHandedOver(error))) return;
    this.#state = 'closed';
    this.#onLate(new UnhandledError(error, promise !== undefined));
  }

  fail(mistake: Error): void {
    if (this.#state === 'running') this.#mistake ??= mistake;
    if (this.#state !== 'succeeded') return;
    this.#state = 'closed';
    this.#onLate(mistake);
  }

  handled(promise: Promise<unknown>): void {
    this.#errors?.delete(promise);
  }

  rejecting(): void {
    this.#mayHaveRejections = true;
  }

  /** The error that was passed to `fail`, or else the first error that no code has handled so far. */
  get error(): Error | undefined {
    if (this.#mistake !== undefined) return this.#mistake;
    const [first] = this.#errors ?? [];
    return first && new UnhandledError(first[1], first[0] !== undefined);
  }

  /**
   * Checks for stray errors after the function has returned. The promise rejects with `error`, if there is one. Returns undefined
   * if nothing has failed, so that such a call loses no time.
   */
  verify(): Promise<void> | undefined {
    if (this.#mistake !== undefined) return Promise.reject(this.#mistake);
    if (!this.#mayHaveRejections && this.#errors === undefined) return undefined;
    // Node reports unhandled rejections only after all microtasks have run, so wait for a real turn, also in virtual time.
    return new Promise<void>((resolve) => void systemClock.scheduleImmediate(resolve)).then(() => {
      const { error } = this;
      if (error !== undefined) throw error;
    });
  }

  /**
   * Ends the call. Later errors go to `onLate`. If `how` is 'closed', later errors are ignored instead. Use that when the call's
   * work was cancelled, for example.
   */
  end(how: 'succeeded' | 'failed' | 'closed'): void {
    if (this.#state === 'running') this.#state = how;
    this.#errors = undefined;
  }
}
