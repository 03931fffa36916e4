// The registry of errors. Retry, breaker and checkers read from it whether an operation may have
// been applied and whether a retry can help.

import { status } from '@grpc/grpc-js';
import { ExpectedError } from '../../runtime/exit-code.ts';
import { errorMessage } from '../../runtime/error-message.ts';

interface ErrorKind {
  readonly status: status;
  /** `definite`: the operation was not and will not be applied. `maybe`: nobody can say. */
  readonly certainty: 'definite' | 'maybe';
  /** Whether the same request can succeed later or elsewhere. */
  readonly retryable: boolean;
  /** Whether a circuit breaker counts it against the endpoint. */
  readonly endpointFault: boolean;
}

const kind = (
  grpcStatus: status,
  certainty: ErrorKind['certainty'],
  what: 'retryable' | 'final',
  whose: 'endpoint' | 'request' = 'request',
): ErrorKind => ({ status: grpcStatus, certainty, retryable: what === 'retryable', endpointFault: whose === 'endpoint' });

export const ERRORS = {
  /** The node is a follower. Names the leader if known. */
  'not-leader': kind(status.FAILED_PRECONDITION, 'definite', 'retryable'),
  /** An election is in progress, or there is no majority. */
  'no-leader': kind(status.UNAVAILABLE, 'definite', 'retryable'),
  /** The node stopped leading before the write was committed. The write may still be committed. */
  'leadership-lost': kind(status.UNAVAILABLE, 'maybe', 'retryable'),
  /** An operator's change of the cluster is not possible now. The message says why. */
  'cluster-not-ready': kind(status.FAILED_PRECONDITION, 'definite', 'retryable'),
  /** The node has too much work waiting. */
  overloaded: kind(status.RESOURCE_EXHAUSTED, 'definite', 'retryable'),
  /** The deadline passed before the work began. */
  expired: kind(status.DEADLINE_EXCEEDED, 'definite', 'final'),
  /** The deadline passed while the work was in progress. */
  'deadline-exceeded': kind(status.DEADLINE_EXCEEDED, 'maybe', 'final'),
  /** One attempt took too long. The operation has time for another. */
  'attempt-timeout': kind(status.DEADLINE_EXCEEDED, 'maybe', 'retryable', 'endpoint'),
  cancelled: kind(status.CANCELLED, 'maybe', 'final'),
  'shutting-down': kind(status.UNAVAILABLE, 'definite', 'retryable'),
  /** No connection was made, so nothing was sent. */
  'connect-failed': kind(status.UNAVAILABLE, 'definite', 'retryable', 'endpoint'),
  /** The connection broke after the request was sent. */
  'connection-lost': kind(status.UNAVAILABLE, 'maybe', 'retryable', 'endpoint'),
  /** The client's circuit breaker for the endpoint is open. */
  'breaker-open': kind(status.UNAVAILABLE, 'definite', 'retryable'),
  /** The client's session pool had no free session in time. */
  'pool-exhausted': kind(status.RESOURCE_EXHAUSTED, 'definite', 'retryable'),
  /** The client is disconnected. */
  disconnected: kind(status.CANCELLED, 'definite', 'final'),
  /** The client lacks the token that the node asks for. */
  unauthenticated: kind(status.UNAUTHENTICATED, 'definite', 'final'),
  'invalid-request': kind(status.INVALID_ARGUMENT, 'definite', 'final'),
  'sql-error': kind(status.INVALID_ARGUMENT, 'definite', 'final'),
  constraint: kind(status.ALREADY_EXISTS, 'definite', 'final'),
  'forbidden-sql': kind(status.PERMISSION_DENIED, 'definite', 'final'),
  'not-deterministic': kind(status.INVALID_ARGUMENT, 'definite', 'final'),
  'result-too-large': kind(status.OUT_OF_RANGE, 'definite', 'final'),
  /** The leader tried out the write, and it took too long. */
  'too-much-work': kind(status.RESOURCE_EXHAUSTED, 'definite', 'final'),
  /** The cluster has forgotten this client's writes, so it cannot tell whether this is a retry. */
  'session-expired': kind(status.FAILED_PRECONDITION, 'maybe', 'final'),
  /** A retry of a write that the client had reported as answered. */
  'already-answered': kind(status.ABORTED, 'maybe', 'final'),
  /** The client has more unanswered writes than the cluster remembers. */
  'session-window': kind(status.RESOURCE_EXHAUSTED, 'definite', 'retryable'),
  internal: kind(status.INTERNAL, 'maybe', 'final'),
} as const satisfies Record<string, ErrorKind>;

export type ErrorCode = keyof typeof ERRORS;

export function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(ERRORS, text);
}

export interface Leader {
  readonly id: string;
  /** host:port */
  readonly endpoint: string;
}

/** `maybeApplied` comes from the registry, unless an earlier attempt knows better. */
export class RpcError extends ExpectedError {
  override readonly name = 'RpcError';
  readonly code: ErrorCode;
  readonly maybeApplied: boolean;
  readonly leader: Leader | undefined;

  constructor(
    code: ErrorCode,
    message: string,
    details: { leader?: Leader | undefined; maybeApplied?: boolean; cause?: unknown } = {},
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.code = code;
    this.maybeApplied = details.maybeApplied ?? ERRORS[code].certainty === 'maybe';
    this.leader = details.leader;
  }

  get retryable(): boolean {
    return ERRORS[this.code].retryable;
  }

  get endpointFault(): boolean {
    return ERRORS[this.code].endpointFault;
  }
}

/** Wraps errors of other classes as `internal`. */
export function toRpcError(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  return new RpcError('internal', errorMessage(error), { cause: error });
}

/** Marks a read's failure as definite, because reads change nothing. */
export function definite(error: RpcError): RpcError {
  if (!error.maybeApplied) return error;
  return new RpcError(error.code, error.message, { leader: error.leader, maybeApplied: false, cause: error.cause });
}
