import { plural } from '../../runtime/numbers.ts';

/**
 * Why there was no further attempt:
 * - 'attempts': the attempt limit was reached.
 * - 'deadline': it passed, or would have before the next attempt.
 * - 'budget': the shared retry budget is used up.
 * - 'fatal': the last error says that another attempt cannot help.
 * - 'not-idempotent': the last attempt may have been applied, and must not be applied twice.
 * - 'aborted': the caller's signal was aborted.
 */
export type GiveUpReason = 'attempts' | 'deadline' | 'budget' | 'fatal' | 'not-idempotent' | 'aborted';

/** The operation failed. `cause` is the last attempt's error, or the abort reason if no attempt has failed. */
export class RetryError extends Error {
  override readonly name = 'RetryError';
  readonly code = 'RETRY_GAVE_UP';
  readonly reason: GiveUpReason;
  /** Number of attempts that began. */
  readonly attempts: number;
  /** Whether any attempt may have been applied, including one that had not ended. */
  readonly maybeApplied: boolean;

  constructor(reason: GiveUpReason, attempts: number, maybeApplied: boolean, cause: unknown) {
    const last = cause instanceof Error ? `: ${cause.message}` : '';
    super(`gave up after ${plural(attempts, 'attempt')} (${reason})${last}`, { cause });
    this.reason = reason;
    this.attempts = attempts;
    this.maybeApplied = maybeApplied;
  }
}
