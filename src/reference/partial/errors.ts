/** The node did not answer in time. The operation may have happened, and may still happen. */
export class NodeTimeoutError extends Error {
  override readonly name = 'NodeTimeoutError';
  readonly code = 'NODE_TIMEOUT';
  readonly maybeApplied = true;
  readonly node: string;
  readonly timeoutMs: number;

  constructor(node: string, timeoutMs: number) {
    super(`no response from ${node} within ${timeoutMs} ms`);
    this.node = node;
    this.timeoutMs = timeoutMs;
  }
}

/**
 * Why the fan-out stopped waiting. The first two reasons require `returnEarly`; 'aborted' means that the caller's signal was
 * aborted.
 */
export type CancelReason = 'quorum-reached' | 'quorum-impossible' | 'aborted';

/** The fan-out stopped waiting for the node. */
export class NodeCancelledError extends Error {
  override readonly name = 'NodeCancelledError';
  readonly code = 'NODE_CANCELLED';
  readonly node: string;
  readonly reason: CancelReason;
  /** False if the node had not been called yet. */
  readonly maybeApplied: boolean;

  constructor(node: string, reason: CancelReason, called: boolean, cause?: unknown) {
    super(`the call to ${node} was ${called ? 'abandoned' : 'not made'}: ${reason}`, { cause });
    this.node = node;
    this.reason = reason;
    this.maybeApplied = called;
  }
}
