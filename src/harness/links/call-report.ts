// The data that links report about the calls between members. It holds no literals, parameters, rows or passwords.
// All instants are wall times in milliseconds, with fractions, on the clock of the run (`Clock.wallTime`).

import type { PlannedStatement, PlanOrder } from '../result/plans/statement-plan.ts';

/** Begins the name of a `control` call that has the time of several different statements whose responses came together. */
export const BATCH = '(batch)';

/** The protocol of SQLite's statements, and the name of the service that gets them. Agents report them as a link would. */
export const SQLITE = 'sqlite';

/** Two members. `from` opened the connection. */
export interface Edge {
  readonly from: string;
  readonly to: string;
}

/** Identifies the calls that are counted together. */
export interface CallName extends Edge {
  /** 'http', 'grpc', or OpenTelemetry's `db.system.name`: 'postgresql', 'mysql', 'sqlite' or 'redis'. */
  readonly protocol: string;
  /** A statement or command of a database, or a request to a service. */
  readonly kind: 'statement' | 'call';
  /** The normalised text: 'SELECT * FROM items WHERE id = ?', 'GET user:?' or 'POST /orders/{id}/pay'. See `RouteNames` before storing a path. */
  readonly name: string;
  /**
   * `control` only manages a session or a transaction, as BEGIN, AUTH and PING do. `wait` waits for an event by design, as BLPOP
   * and a stream do, so its duration says nothing about speed. Absent for ordinary work.
   */
  readonly role?: 'control' | 'wait' | undefined;
}

/**
 * The fate of a write is 'unknown' if the connection ended before the response to its commit. A 'prepared' write waits for the
 * second phase of a two-phase commit, and an 'open' one for the end of its transaction.
 */
export const FATES = ['committed', 'undone', 'unknown', 'prepared', 'open'] as const;
export type Fate = (typeof FATES)[number];

export interface ObservedCall extends CallName {
  /** When the request arrived. For a pipelined call, when the call before it ended, if that is later. */
  readonly startMs: number;
  /** A call whose rows are fetched in parts ends earlier by the caller's pauses. */
  readonly endMs: number;
  /** Whether the call was sent before the previous one of its connection had ended, so that it cost no round trip. */
  readonly isPipelined?: boolean | undefined;
  /** The time for which a pipelined call has waited for those before it. */
  readonly queuedMs?: number | undefined;
  /** The code of a failure, without its message: '40001', 'WRONGTYPE', '503', or 'closed' if the connection ended first. */
  readonly error?: string | undefined;
  /** Rows or elements that the response returned. Absent if the protocol has none. */
  readonly rows?: number | undefined;
  /** Rows or elements that a write has added, changed or removed, if its response tells. */
  readonly affectedRows?: number | undefined;
  readonly requestBytes: number;
  readonly responseBytes: number;
  /** Numbers the connections of one edge. */
  readonly connection: number;
  /** Numbers the explicit transactions of one connection, from BEGIN to COMMIT or ROLLBACK inclusive. */
  readonly transaction?: number | undefined;
  /** Numbers the savepoints of one transaction. A call has the number of the latest, or 0. */
  readonly savepoint?: number | undefined;
  /** Present if the call decides the fate of its transaction's writes, from its own `savepoint` on. */
  readonly fate?: Fate | undefined;
  /**
   * Present if the call's own writes do not simply share the fate of its transaction: those of `ROLLBACK; INSERT ...`, or those
   * that a later error in their pipeline has undone. It holds even if the call has an `error`.
   */
  readonly ownFate?: Fate | undefined;
  /** A digest of the name of the two-phase transaction that the call has prepared, or whose `fate` it decides. */
  readonly preparedId?: string | undefined;
  /** The W3C trace context of a header or an SQL comment. */
  readonly traceId?: string | undefined;
  readonly parentSpanId?: string | undefined;
}

/** Exact totals of the calls of one name. Names beyond the limit are counted as '(other)'. */
export interface CallTotals extends CallName {
  readonly calls: number;
  readonly errors: number;
  readonly totalMs: number;
  readonly minMs: number;
  readonly maxMs: number;
  readonly rows?: number | undefined;
  readonly affectedRows?: number | undefined;
  readonly requestBytes: number;
  readonly responseBytes: number;
}

export interface EdgeTotals extends Edge {
  readonly connectionsOpened: number;
  /** Connections that are open at the time of the report. */
  readonly connectionsOpen: number;
  /** Whether the member has refused a connection of this caller, and its port is still closed. */
  readonly isRefused?: boolean;
  /** Connections that the link stopped reading, by the reason. `remedy` says how to make their calls visible. */
  readonly unread: readonly {
    readonly reason: 'tls' | 'unknown-protocol' | 'unreadable';
    readonly connections: number;
    readonly remedy?: string | undefined;
  }[];
}

/** A connection that has become ready for calls. */
export interface ObservedConnection extends Edge {
  readonly connection: number;
  readonly openedMs: number;
  /** When the handshake and the login were complete. */
  readonly readyMs: number;
}

/** One millisecond of the connections of an edge that the link cannot read. */
export interface UnreadTraffic extends Edge {
  readonly atMs: number;
  /** How often the member sent after the caller had sent, on the same connection. */
  readonly roundTrips: number;
  /** Bytes of both directions. */
  readonly bytes: number;
  /** New connections minus closed ones. */
  readonly addedConnections: number;
}

/** Calls that pass no link. */
export interface LinkGap {
  /** The service whose calls are missed, in both directions. Absent: all services. */
  readonly service?: string;
  /** A clause that can follow 'because'. */
  readonly reason: string;
  /** Whether links were planned, and did not work. */
  readonly isFailure?: boolean;
}

/** Everything that has happened since the previous report. A call is reported when it has ended. */
export interface CallReport {
  readonly totals: readonly CallTotals[];
  readonly edges: readonly EdgeTotals[];
  /** The first single calls, up to a limit. */
  readonly calls: readonly ObservedCall[];
  /** The first new connections, up to a limit. */
  readonly connections: readonly ObservedConnection[];
  readonly unreadTraffic?: readonly UnreadTraffic[];
  /** The plans that were read. `to` names a member. */
  readonly plans?: readonly PlannedStatement[];
  /** The edges with statements whose plans are still to be read. */
  readonly waitingPlans?: readonly Edge[];
  /** If a limit was reached: calls that ended from this time until the report are only in `totals`. */
  readonly truncatedFromMs?: number | undefined;
  /** The largest share of the time since the previous report in which one of the links' processes used the CPU, from 0 to 1. */
  readonly busyShare: number;
}

/** Orders for the links, which hold from one report until the next. */
export interface ReportOrder {
  /** The statements to keep, whose plans are read when the caller closes a connection. Default: no plans are read. */
  readonly plans?: PlanOrder | undefined;
  /** A database whose callers have no more work. They lose a connection for good, on which the waiting plans are read. */
  readonly finishedServer?: string | undefined;
  /** Whether the callers lose all their connections to databases as soon as each statement of `plans` was sent. */
  readonly cutsShort?: boolean | undefined;
}

/** The calls that the members of a system make to each other. */
export interface CallSource {
  take(order?: ReportOrder): Promise<CallReport>;
}
