/** The breaker is open, or it is half-open and already runs as many trial calls as it allows. The operation was not executed. */
export class BreakerOpenError extends Error {
  override readonly name = 'BreakerOpenError';
  readonly code = 'BREAKER_OPEN';
  readonly maybeApplied = false;
  /** Milliseconds until the breaker allows a trial call. Undefined if that depends on `close()` or on a running trial call. */
  readonly retryAfterMs: number | undefined;

  constructor(message: string, retryAfterMs: number | undefined) {
    super(message);
    this.retryAfterMs = retryAfterMs;
  }
}

/** The operation took longer than `callTimeoutMs`. It may have happened, and may still happen. */
export class CallTimeoutError extends Error {
  override readonly name = 'CallTimeoutError';
  readonly code = 'CALL_TIMEOUT';
  readonly maybeApplied = true;
  readonly timeoutMs: number;

  constructor(timeoutMs: number) {
    super(`the call did not finish within ${timeoutMs} ms`);
    this.timeoutMs = timeoutMs;
  }
}

/** Whether the reason of an abort is a timeout. The platform names its error 'TimeoutError', and libraries add a prefix. */
export function isTimeout(reason: unknown): boolean {
  return reason instanceof Error && reason.name.endsWith('TimeoutError');
}
