// What a query server needs from its node.

import type { Metadata } from '@grpc/grpc-js';
import type { WireHealth } from './contract.ts';
import type { Query, QueryAnswer } from './wire.ts';

export interface CallContext {
  /** Aborted when nobody waits for the answer any more. After the answer, it may be reused. */
  readonly signal: AbortSignal;
  /** Trace context: a unary call's metadata, or headers of an HTTP request or a framed one. */
  readonly context: Metadata | Readonly<Record<string, string>>;
  /** The words of a BinaryTraceparent, as the caller sent them. If any, `context` is ignored. */
  readonly traceparent?: readonly number[] | undefined;
  /** host:port at which the caller says it reached this server. */
  readonly called: string | undefined;
  /** Scheme of an HTTP request. Absent for gRPC. */
  readonly scheme?: 'http' | 'https';
  /**
   * Undefined if the caller keeps up with its answers, otherwise resolves when it has taken some.
   * Absent if there are only a few answers.
   */
  readonly room?: () => Promise<void> | undefined;
}

export interface Leadership {
  readonly leader: string;
  readonly term: number;
}

/** `add`: the node becomes a learner, which gets the log. `promote`: a learner becomes a voter. */
export interface MemberChange {
  readonly verb: 'add' | 'promote' | 'remove';
  readonly node: string;
}

export interface Members {
  readonly voters: readonly string[];
  readonly learners: readonly string[];
}

/** Operators' requests. All reject with RpcError, `not-leader` if another node leads. */
export interface ClusterBackend {
  /**
   * Resolves when another node leads.
   * @param to the new leader; undefined: the most up-to-date follower
   * @param called see CallContext
   */
  transferLeadership(to: string | undefined, called: string | undefined): Promise<Leadership>;
  /** Resolves with the new members once the change is committed. @param called see CallContext */
  changeMembers(change: MemberChange, called: string | undefined): Promise<Members>;
}

export interface QueryBackend {
  /** Runs one query. Rejects with RpcError. */
  execute(query: Query, call: CallContext): Promise<QueryAnswer>;
  /** @param called see CallContext */
  health(called: string | undefined): WireHealth;
}
