// An operation, from plan to answer: the interface between load generator and target.

import type { RequestLine } from './request-span.ts';
import type { Outcome } from '../result/schema.ts';
import type { ValidLoad, ValidScenario } from '../scenario/valid-scenario.ts';
import type { Action } from './action.ts';
import { REFUSALS } from './checked/client-operation.ts';
import { workloadKind } from './registry.ts';

export type PlannedOperation = Action & { readonly load: string };

/** Whether it only reads, so that success does not show that the target takes writes. */
export function isRead(action: Action): boolean {
  switch (action.kind) {
    case 'call':
      return workloadKind(action.workload).checked?.operations[action.operation]?.isRead === true;
    case 'sql':
      return /^\s*(select|values|with|explain)\b/i.test(action.sql);
    case 'http':
      return action.request.method === 'GET' || action.request.method === 'HEAD';
    default:
      return false;
  }
}

const REFUSAL_CODES: ReadonlySet<string | undefined> = new Set(REFUSALS);

/**
 * Whether a condition did not hold, as when a compare-and-set finds another value. Nothing changed
 * and nothing went wrong, so it counts as `ok`. Only histories call it `fail`, as in Jepsen.
 */
export function isRefusal(outcome: Outcome, code: string | undefined): boolean {
  return outcome === 'fail' && REFUSAL_CODES.has(code);
}

/** An operation's use of the network, in milliseconds and bytes. Unknown parts are absent. */
export interface Exchange {
  /** Wait in the client for a connection or stream, which is response time but not service time. */
  readonly waitMs?: number | undefined;
  readonly connectMs?: number | undefined;
  readonly tlsMs?: number | undefined;
  /** From sending the request to the first byte of the answer. */
  readonly firstByteMs?: number | undefined;
  readonly bodyMs?: number | undefined;
  readonly bytesSent?: number | undefined;
  readonly bytesReceived?: number | undefined;
  /** How often it was sent again, because the server closed the connection before it arrived. */
  readonly resent?: number | undefined;
  /** For its trace. `loopMs` is how long the event loop was busy before the answer was read. */
  readonly line?: RequestLine | undefined;
  readonly status?: number | undefined;
  readonly loopMs?: number | undefined;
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
}

/** `ok`: done. `fail`: definitely not applied. `info`: maybe applied. */
export type Answer = AnswerDetails &
  (
    | {
        readonly outcome: 'ok';
        /** Result of a call, as JSON: see ClientOperation. */
        readonly value?: unknown;
      }
    | {
        readonly outcome: 'fail' | 'info';
        readonly code: string;
        /** Error message. A long one is cut, and results keep a few for each code. */
        readonly message?: string;
        /** Where it was thrown, one frame per line. Only the first of similar errors has it. */
        readonly stack?: string;
      }
  );

/**
 * Rejects only for bugs, which are recorded as `info`. After `signal` aborts, nobody waits.
 * @param timeoutMs replaces the usual timeout
 */
export type Invoke = (operation: PlannedOperation, signal: AbortSignal, timeoutMs?: number) => Promise<Answer>;

export interface Caller {
  /** Aborted when nobody waits for the answer any more. */
  readonly signal: AbortSignal;
  /** W3C trace context to send as a header; undefined without a trace. */
  readonly traceparent: string | undefined;
  answered(answer: Answer): void;
}

export type HttpOperation = Extract<PlannedOperation, { kind: 'http' }>;

/**
 * Like `Invoke`, but without promises, whose cost would show at tens of thousands a second. Calls
 * `caller.answered` exactly once, and never from inside the call.
 */
export type Send = (operation: HttpOperation, caller: Caller, timeoutMs?: number) => void;

/**
 * Sends a load's request over and over, in a closed loop of its own. Resolves when it has closed
 * its connections, after `begin` gave undefined or `signal` aborted.
 * @param begin called before each request; gives the receiver of its answer, or undefined to stop
 */
export type Saturate = (
  name: string,
  load: ValidLoad,
  begin: () => ((answer: Answer) => void) | undefined,
  signal: AbortSignal,
) => Promise<void>;

export interface Target {
  readonly invoke: Invoke;
  /** Carries out http operations; without it, `invoke` does. */
  readonly send?: Send | undefined;
  /** The answer so far, if the operation is currently in think time. */
  readonly answerOfPausing?: ((operation: PlannedOperation) => Answer | undefined) | undefined;
  /** For loads that run on an engine of their own, if the target has one. */
  readonly saturate?: Saturate | undefined;
  /** The scenario's loads without operations that the target lacks. Absent if it has all. */
  readonly loads?: ValidScenario['loads'] | undefined;
  /** Never rejects. */
  close(): Promise<void>;
}

/** All instants are milliseconds from the start of the scenario. */
export interface InvokeEvent {
  readonly type: 'invoke';
  /** As in Jepsen, does one operation at a time, and none after an `info`. */
  readonly process: number;
  readonly atMs: number;
  /** When it was due; in a closed loop, when the virtual user became free. */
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
  /** Error code of `fail` and `info`. */
  readonly code: string | undefined;
  /** Error message, if the target provides one. */
  readonly message?: string | undefined;
  readonly stack?: string | undefined;
  /** Think time, by which `scheduledMs` and `sentMs` are later than they really were. */
  readonly pausedMs?: number | undefined;
  /** Number of its trace: see OperationIds. */
  readonly trace?: number | undefined;
  readonly exchange?: Exchange | undefined;
  /** With `startMs` from the start of the scenario, unlike in Answer. */
  readonly steps?: readonly Step[] | undefined;
}

export type LoadEvent = InvokeEvent | EndEvent;
