// Explains a failed etcd call: was it applied, and should it be repeated? etcd reports a gRPC
// status and a text (its `rpctypes`), and gRPC adds its own errors. Anything uncertain is `maybe`.

import { status, type ServiceError } from '@grpc/grpc-js';

export class EtcdError extends Error {
  override readonly name = 'EtcdError';
  /** One of a limited set of codes: 'request-timed-out', 'no-leader', 'deadline-exceeded', ... */
  readonly code: string;
  /** Whether the operation may have been applied, or may still be. */
  readonly maybeApplied: boolean;
  /** Whether the same request may succeed later or at another node. */
  readonly retryable: boolean;

  constructor(
    code: string,
    message: string,
    { maybeApplied, retryable = false, cause }: { maybeApplied: boolean; retryable?: boolean; cause?: unknown },
  ) {
    super(message, { cause });
    this.code = code;
    this.maybeApplied = maybeApplied;
    this.retryable = retryable;
  }
}

interface Meaning {
  readonly code: string;
  readonly certainty: 'definite' | 'maybe';
  readonly retryable: boolean;
}

const meaning = (code: string, certainty: 'definite' | 'maybe', retryable: boolean): Meaning => ({ code, certainty, retryable });

/**
 * Known error messages of etcd, by their prefix after 'etcdserver: ', longest first. A request that was proposed to Raft may
 * still be committed, so its error is `maybe`. A request refused earlier, or by the state machine, changes nothing, so its error
 * is `definite`.
 */
const ETCD_TEXTS: readonly (readonly [text: string, meaning: Meaning])[] = [
  // Refused at once, because the client requires a leader.
  ['no leader', meaning('no-leader', 'definite', true)],
  // Too many proposals wait to be applied.
  ['too many requests', meaning('too-many-requests', 'definite', true)],
  ['not capable', meaning('not-capable', 'definite', false)],
  ['mvcc: database space exceeded', meaning('no-space', 'definite', false)],
  // The message may continue with 'possibly due to previous leader failure' or 'connection lost'.
  ['request timed out', meaning('request-timed-out', 'maybe', false)],
  ['leader changed', meaning('leader-changed', 'maybe', true)],
  ['server stopped', meaning('server-stopped', 'maybe', true)],
  ['request is too large', meaning('request-too-large', 'definite', false)],
  ['too many operations in txn request', meaning('too-many-operations', 'definite', false)],
  ['duplicate key given in txn request', meaning('duplicate-key', 'definite', false)],
  ['mvcc: required revision', meaning('revision-not-available', 'definite', false)],
];

/** Codes of errors, besides the names of gRPC's statuses. */
export const ETCD_CODES: readonly string[] = [
  ...ETCD_TEXTS.map(([, { code }]) => code),
  'connect-failed',
  'deadline-exceeded',
  'conflict',
  'expired',
];

/** gRPC statuses that etcd uses only for requests that it refused, and so did not apply. */
const REFUSALS: ReadonlySet<status> = new Set([
  status.INVALID_ARGUMENT,
  status.NOT_FOUND,
  status.FAILED_PRECONDITION,
  status.PERMISSION_DENIED,
  status.UNAUTHENTICATED,
  status.UNIMPLEMENTED,
]);

export function etcdErrorOf(error: Pick<ServiceError, 'code' | 'details'>): EtcdError {
  const { code, certainty, retryable } = meaningOf(error);
  return new EtcdError(code, error.details, { maybeApplied: certainty === 'maybe', retryable, cause: error });
}

function meaningOf({ code, details }: Pick<ServiceError, 'code' | 'details'>): Meaning {
  const text = details.startsWith('etcdserver: ') ? details.slice('etcdserver: '.length) : undefined;
  const known = text === undefined ? undefined : ETCD_TEXTS.find(([begin]) => text.startsWith(begin));
  if (known !== undefined) return known[1];
  // These texts mean that the request was never sent. A connection that breaks later has other texts.
  if (code === status.UNAVAILABLE && /^(No connection established|Name resolution failed)/.test(details))
    return meaning('connect-failed', 'definite', true);
  // etcd 3.4 reports this status if it notices the client's deadline before gRPC does.
  if (code === status.UNKNOWN && details === 'context deadline exceeded') return meaning('deadline-exceeded', 'maybe', false);
  const name = (status[code] ?? 'UNKNOWN').toLowerCase().replaceAll('_', '-');
  // gRPC's own refusals, such as for an unknown method, also mean that the request was not applied.
  if (REFUSALS.has(code)) return meaning(name, 'definite', false);
  return meaning(name, 'maybe', code === status.UNAVAILABLE);
}
