// The records and counters of requests and statements. A gRPC call is a request, and a command of Redis is a statement.

import type { RequestHead } from '../protocols/http-labels.ts';

/** `tls` and `other` have no such calls that a link can see. The protocols of databases are among `other`. */
export type LinkProtocol = CallProtocol | 'tls' | 'other';
export type CallProtocol = RequestHead['protocol'];

/** Tells the links to read the calls that they carry. Without it, they only copy bytes. */
export interface CallReading {
  /** Whether a fault may act on calls. The links from the load then read calls too, and statements are read without a limit. */
  readonly includesLoad: boolean;
  /** Whether each call between members is kept for the command `calls`. */
  readonly keepsCalls: boolean;
}

export interface RouteCounters {
  /** Method and path, without the query and with `{id}` for values: 'POST /orders/{id}/pay'. */
  readonly route: string;
  readonly calls: number;
  /** Calls with the same method, path, query and body as an earlier one. */
  readonly repeats: number;
  /** Calls to which the link responded in the member's place. */
  readonly answered: number;
  /** Calls to which the member responded, and whose response the link dropped. */
  readonly lost: number;
}

/** Totals of the calls from one caller to one member. */
export interface CallCounters {
  /** The protocols that the caller has spoken so far. */
  readonly protocols: readonly LinkProtocol[];
  readonly routes: readonly RouteCounters[];
  /** Present if the member is a database. */
  readonly statements?: readonly StatementCounters[] | undefined;
}

/** One call. Digests are salted anew in each run, so they tell only which values were equal. */
export interface RecordedCall {
  readonly from: string;
  readonly to: string;
  readonly protocol: CallProtocol;
  /** As in `RouteCounters`. */
  readonly route: string;
  readonly startMs: number;
  /** When the response was complete, or the call was given up. */
  endMs?: number;
  /** Whether a repeat may apply the request twice. See `isWrite`. Absent until the request is complete, like `digest`. */
  isWrite?: boolean;
  /** Digest of the method, path, query and body. */
  digest?: string;
  /** Digest of the request's idempotency key, if it has one. */
  keyDigest?: string;
  /** Time since a call with the same `digest` last ended. */
  pauseMs?: number;
  /** The status of an HTTP/1.1 response, also of a lost one, or the status that the link responded with. */
  status?: number;
  /** For a write: digest of the start of the response's body, without the words that it repeats from the request. */
  responseDigest?: string;
  fault?: 'answered' | 'lost';
}

/** `lost`: the write was committed, and the link dropped the reply that said so. */
export type StatementFault = 'lost' | 'refused' | 'blocked';

export interface StatementCounters extends Record<StatementFault, number> {
  /** The statement without its values, as `shortenStatement` gives it. */
  readonly name: string;
  readonly tables: readonly string[];
  calls: number;
  writes: number;
  /** Blocked statements that the server ended with an error, as after a timeout or a cancellation. */
  timedOut: number;
}

/** `linkStatement` in the schema of details.json describes the fields. */
export interface RecordedStatement {
  readonly from: string;
  readonly to: string;
  readonly protocol: string;
  readonly name: string;
  readonly tables: string[];
  readonly connection: number;
  readonly drivers?: string[];
  readonly startMs: number;
  endMs?: number | undefined;
  readonly digest?: string | undefined;
  isCumulative?: boolean;
  error?: string | undefined;
  fault?: StatementFault;
}

export interface RecordedCalls {
  /** The time of this reading, on the clock of the calls. */
  readonly nowMs: number;
  readonly calls: readonly RecordedCall[];
  readonly statements?: readonly RecordedStatement[];
}
