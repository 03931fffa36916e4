// Limits the time of the user's own code.

import type { Clock } from '../../runtime/clock.ts';
import { peek } from '../../runtime/peek.ts';
import { CANCELLED, DEADLINE_EXCEEDED } from './http/answer.ts';

export interface TimeLimit {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Signal that abandons the work when it is aborted. */
  readonly signal?: AbortSignal;
  readonly giveUp?: () => void;
}

/** The error for work that took too long, or was abandoned. */
export class OutOfTime extends Error {
  override readonly name = 'OutOfTime';
  readonly code: string;
  /** False if the error that ended the work says that nothing was sent. */
  readonly maybeApplied: boolean;

  constructor(code: string, cause?: unknown) {
    super('the operation timed out or was cancelled', { cause });
    this.code = code;
    this.maybeApplied = peek(cause, 'maybeApplied') !== false;
  }
}

/** Runs `work`, and rejects with OutOfTime when the time is up. Later results are ignored. */
export function within<T>({ clock, timeoutMs, signal, giveUp }: TimeLimit, work: () => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    let reason: string | undefined;
    const stop = (code: string) => {
      reason = code;
      giveUp?.();
      // Gives the work a chance to fail with its own, more informative error.
      clock.scheduleImmediate(() => reject(new OutOfTime(code)));
    };
    const cancelTimer = clock.schedule(timeoutMs, () => stop(DEADLINE_EXCEEDED));
    const abort = () => stop(CANCELLED);
    signal?.addEventListener('abort', abort, { once: true });
    const finish = () => {
      cancelTimer();
      signal?.removeEventListener('abort', abort);
    };
    work().then(
      (value) => {
        finish();
        resolve(value);
      },
      (error: unknown) => {
        finish();
        reject(reason === undefined ? (error as Error) : new OutOfTime(reason, error));
      },
    );
  });
}
