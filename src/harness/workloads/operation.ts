// Types that describe an operation, from its plan to its result.

import type { Outcome } from '../result/schema.ts';
import type { Action } from './action.ts';
import { REFUSALS } from './checked/client-operation.ts';

export type PlannedOperation = Action & { readonly load: string };

const REFUSAL_CODES: ReadonlySet<string | undefined> = new Set(REFUSALS);

/**
 * Whether a condition did not hold, as when a compare-and-set finds another value. Nothing changed and nothing went wrong, so the
 * operation counts as `ok`. Only histories record it as `fail`, as in Jepsen.
 */
export function isRefusal(outcome: Outcome, code: string | undefined): boolean {
  return outcome === 'fail' && REFUSAL_CODES.has(code);
}

export interface RequestLine {
  /** Name of the request's span: GET, or package.Service/Method. */
  readonly method: string;
  /** The complete URL without user and password, or host:port. */
  readonly url: string;
}

/** The redirects that a request has followed. */
export interface Redirected {
  readonly count: number;
  /** Path of the last request, with its origin if that differs. Undefined if the redirects ended at the original path, or as a flow expects. */
  readonly place: string | undefined;
  /** Whether that place is a login page. */
  readonly isLogin?: true;
  /** Whether each redirect was also counted as a request of its own, as in a k6 script. */
  readonly areCounted?: true;
}

/** An operation's use of the network, in milliseconds and bytes. Unknown parts are absent. */
export interface Exchange {
  /** Time spent waiting in the client for a connection or stream. It counts as response time, but not as service time. */
  readonly waitMs?: number | undefined;
  readonly connectMs?: number | undefined;
  readonly tlsMs?: number | undefined;
  /** Connections and TLS handshakes that redirects have made. Default: one for `connectMs`, and one for `tlsMs`. */
  readonly connections?: number | undefined;
  readonly tlsHandshakes?: number | undefined;
  /** Time for which the request's body was written. It is part of `firstByteMs`, and stays in the generator. */
  readonly sendMs?: number | undefined;
  /** Time from sending the request to the first byte of the response. */
  readonly firstByteMs?: number | undefined;
  readonly bodyMs?: number | undefined;
  readonly bytesSent?: number | undefined;
  readonly bytesReceived?: number | undefined;
  /** How often the request was sent again, because the server closed the connection before the request arrived. */
  readonly resent?: number | undefined;
  readonly redirected?: Redirected | undefined;
  /**
   * `line`, `status` and `loopMs` go into the trace. `loopMs` is how long the event loop was busy before the response was read.
   */
  readonly line?: RequestLine | undefined;
  readonly status?: number | undefined;
  readonly loopMs?: number | undefined;
  /** The response's Server-Timing header. */
  readonly serverTiming?: string | undefined;
}

export function countConnections({ connections, connectMs }: Exchange): number {
  return connections ?? (connectMs === undefined ? 0 : 1);
}

export function countTlsHandshakes({ tlsHandshakes, tlsMs }: Exchange): number {
  return tlsHandshakes ?? (tlsMs === undefined ? 0 : 1);
}

/** A named part of an operation, with its own statistics. */
export interface Step {
  readonly name: string;
  /** Milliseconds from the start of the operation. */
  readonly startMs: number;
  readonly durationMs: number;
  readonly outcome: 'ok' | 'fail' | 'info';
  readonly code?: string;
  readonly message?: string;
}

interface AnswerDetails {
  readonly exchange?: Exchange;
  readonly steps?: readonly Step[];
  /** Think time in milliseconds, which does not count as latency. */
  readonly pausedMs?: number;
  /** Think time in milliseconds that follows the operation. */
  readonly pauseAfterMs?: number;
  /** Set if a flow has succeeded although `isRetryable` holds for one of its requests. */
  readonly hasRetryableRequest?: true;
  /** Whether the run has closed the user's client since the user's last operation, which may have freed a lock. */
  readonly isClientClosed?: true;
}

/** The result of an operation. `ok`: done. `fail`: definitely not applied. `info`: maybe applied. */
export type Answer = AnswerDetails &
  (
    | {
        readonly outcome: 'ok';
        /** Result of a call, as JSON: see ClientOperation. */
        readonly value?: unknown;
        /** Code of the refusal, if the result says that the system refused the call, as for a lock that is held. */
        readonly refusal?: string;
      }
    | {
        readonly outcome: 'fail' | 'info';
        readonly code: string;
        /** Error message. A long message is shortened, and results keep only a few messages for each code. */
        readonly message?: string;
        /** Stack trace, one frame per line. Only the first of several similar errors has a stack trace. */
        readonly stack?: string;
      }
  );

/** Whether a caller would try again: after any failure but an HTTP status that blames the request. */
export function isRetryable(answer: Answer): boolean {
  return answer.outcome !== 'ok' && !/^HTTP_(?!408|429)[1-4]/.test(answer.code);
}

/** Whether a failure may mean that the system is down. Any HTTP status shows that it serves, except those of a gateway. */
export function suggestsOutage(answer: Answer): boolean {
  return answer.outcome !== 'ok' && !/^HTTP_(?!50[234])/.test(answer.code);
}

/** The start of an operation. All instants are milliseconds from the start of the scenario. */
export interface InvokeEvent {
  readonly type: 'invoke';
  /**
   * Process id. As in Jepsen, a process runs one operation at a time, and runs no further operation after an `info` (unknown
   * outcome).
   */
  readonly process: number;
  readonly atMs: number;
  /** When the operation was due; in a closed loop, when the virtual user became free. */
  readonly scheduledMs: number;
  readonly operation: PlannedOperation;
}

export interface EndEvent {
  readonly type: 'ok' | 'fail' | 'info';
  readonly process: number;
  readonly atMs: number;
  readonly operation: PlannedOperation;
  readonly scheduledMs: number;
  readonly sentMs: number;
  readonly value: unknown;
  /** Error code of `fail` and `info`, or the `refusal` of an `ok`. */
  readonly code: string | undefined;
  readonly isClientClosed?: true | undefined;
  /** Error message, if the driver provides one. */
  readonly message?: string | undefined;
  readonly stack?: string | undefined;
  /** Think time. `scheduledMs` and `sentMs` are shifted later by this much, so that latencies exclude it. */
  readonly pausedMs?: number | undefined;
  /** Number from which OperationIds derives the operation's trace id. */
  readonly trace?: number | undefined;
  readonly exchange?: Exchange | undefined;
  /** The steps. Unlike in Answer, their `startMs` counts from the start of the scenario. */
  readonly steps?: readonly Step[] | undefined;
}

export type LoadEvent = InvokeEvent | EndEvent;
