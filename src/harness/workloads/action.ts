/**
 * One call of a client's function in a checked workload. Keys count from 0. Written values are integers that are unique in the
 * run.
 */
export interface Call {
  readonly kind: 'call';
  /** Workload kind, such as 'registers'. */
  readonly workload: string;
  /** Operation name, such as 'read'. */
  readonly operation: string;
  readonly key?: number;
  /** The argument as in the history: a number, or [from, to] for a compare-and-set. */
  readonly value?: unknown;
  /** Think time before a user's client is called. It does not count as latency. */
  readonly pauseMs?: number;
  /** Number of the virtual user in the load, from 0. Absent for the final reads. */
  readonly user?: number;
  /** Elements that a final read must show, because their writes were acknowledged. */
  readonly awaited?: readonly unknown[];
  /** How long the final read of a log waits for its next record while awaited records are missing. Default 0. */
  readonly patienceMs?: number;
}

/** An operation of a workload that is not checked. Its protocol may add what its driver needs. */
export interface PlainAction {
  readonly kind?: undefined;
  /** Name in statistics. */
  readonly operation: string;
  /** Whether the operation changes nothing. Default false. */
  readonly isRead?: boolean;
}

export interface NumberedAction extends PlainAction {
  /** Numbers of the operation and of its virtual user in the whole load, from 0. */
  readonly iteration: number;
  readonly user: number;
}

export type Action = Call | PlainAction;

/** Names an iteration of a run. Playing it again gives it the same random numbers and the same rows of data. */
export interface IterationAddress extends Pick<NumberedAction, 'operation' | 'iteration'> {
  readonly load: string;
  /** Whether its replay begins without the user's state and cookies, as a user's first iteration does. Default false. */
  readonly isNewUser?: boolean;
}

/** The part of an address that a driver knows. */
export type IterationOfLoad = Omit<IterationAddress, 'load'>;
