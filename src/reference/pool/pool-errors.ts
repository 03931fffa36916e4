// In all these cases the caller got no resource, so its operation did not begin.

/** Too many callers wait already. Thrown at once, so that a growing queue is noticed early. */
export class PoolExhaustedError extends Error {
  override readonly name = 'PoolExhaustedError';
  readonly code = 'POOL_EXHAUSTED';
  readonly maybeApplied = false;
  readonly reason = 'waiters';
}

export class PoolTimeoutError extends Error {
  override readonly name = 'PoolTimeoutError';
  readonly code = 'POOL_TIMEOUT';
  readonly maybeApplied = false;
}

export class PoolClosedError extends Error {
  override readonly name = 'PoolClosedError';
  readonly code = 'POOL_CLOSED';
  readonly maybeApplied = false;
}

/** `create` failed for this caller, with `cause`. */
export class PoolCreateError extends Error {
  override readonly name = 'PoolCreateError';
  readonly code = 'POOL_CREATE_FAILED';
  readonly maybeApplied = false;
}

/** `create`, `recycle` or `destroy` took too long. The `cause` of a PoolCreateError, or an event's error. */
export class ManagerTimeoutError extends Error {
  override readonly name = 'ManagerTimeoutError';
  readonly code = 'POOL_MANAGER_TIMEOUT';
  readonly maybeApplied = false;
}
