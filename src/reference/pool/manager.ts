/**
 * Throws if the caller's use of a resource may not have ended, as with a request whose response is still to come.
 * @param isSuspect whether the caller has called `suspect`, or its signal was aborted
 */
export type ReleaseCheck = (isSuspect: boolean) => void;

/** Makes, checks and destroys the resources of a pool, using the terms of Rust's deadpool. */
export interface Manager<T> {
  /**
   * Makes a resource. Should reject soon after `signal` is aborted. Until the call settles it
   * occupies a slot in the pool, because the resource may exist, but at most for `destroyTimeoutMs` after the abort.
   */
  create(signal: AbortSignal): Promise<T>;
  /**
   * Throws or rejects if the resource cannot be used again. The pool then destroys and replaces it.
   * Synchronous checks keep `acquire` fast.
   */
  recycle(resource: T): Promise<void> | void;
  /**
   * Called when the resource is lent, and must not throw. The function that it returns is called when the lease is released,
   * whatever `recycleAfterIdleMs` says. If that function throws, the pool destroys the resource.
   */
  watch?(resource: T): ReleaseCheck;
  /** Frees a resource. Called once for each that `create` made. Errors are only counted, as is exceeding `destroyTimeoutMs`. */
  destroy(resource: T): Promise<void> | void;
}
