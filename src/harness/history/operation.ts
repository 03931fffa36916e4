/**
 * `ok`: it happened, with this result. `fail`: it did not happen. `unknown`: it may have happened
 * at any moment after its invocation, even after its client gave up, or not at all.
 */
export type Outcome = 'ok' | 'fail' | 'unknown';

export interface Operation {
  /** Index of the event that invoked the operation. */
  readonly index: number;
  /** Number of the client. */
  readonly process: number;
  /** The function, such as 'read'. */
  readonly f: string;
  /** Key of the object that the operation works on. Undefined if the history has only one object. */
  readonly key: string | undefined;
  /** The argument, such as the value of a write. */
  readonly input: unknown;
  /** The result, if the outcome is `ok`. */
  readonly output: unknown;
  /** Whether the operation happened ('ok'), did not ('fail'), or may have ('unknown'). */
  readonly outcome: Outcome;
  /** Error code, if the operation failed or its outcome is unknown. */
  readonly error: string | undefined;
  /** The member that received the operation, if known. */
  readonly node: string | undefined;
  /**
   * Position of the invocation in the history.
   * @remarks An operation that returns before another is called precedes it.
   */
  readonly calledAt: number;
  /** Position of the completion. Infinity if the outcome is unknown. */
  readonly returnedAt: number;
  /** Time of the invocation, in nanoseconds since the start of the run. NaN if the history has no times. */
  readonly calledNs: number;
  /** Time of the completion. NaN if none was recorded. */
  readonly returnedNs: number;
  /**
   * Set for a final read.
   * @remarks That read runs after the load, when the system has had time to converge.
   */
  readonly isFinal?: true;
  /** Set for an operation on a lock, if the run has closed the holder's client since the holder's last operation. */
  readonly isClosed?: true;
}
