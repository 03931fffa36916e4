// Types for ended operations, individually and in groups.

import type { LatencyHistogram } from '../../result/histogram.ts';
import type { Outcome, Phase } from '../../result/schema.ts';
import { type EndEvent, type Exchange, isRefusal } from '../../workloads/operation.ts';
import { isRead } from '../../workloads/registry.ts';

/** An ended operation, with fields as in EndEvent. */
export interface Ended {
  readonly load: string;
  readonly operation: string;
  /** Its real name, if a limit on names made `operation` another one. */
  readonly ownOperation?: string;
  readonly isRead: boolean;
  readonly outcome: Outcome;
  /** Error code of `fail` and `info`. With `ok`, the condition that did not hold: see isRefusal. */
  readonly code: string | undefined;
  readonly message?: string | undefined;
  readonly stack?: string | undefined;
  readonly scheduledMs: number;
  readonly sentMs: number;
  readonly atMs: number;
  readonly pausedMs?: number | undefined;
  readonly trace?: number | undefined;
  readonly exchange?: Exchange | undefined;
}

/** A refusal counts as a read: it does not show that the system takes writes. */
export function countedAs({
  operation,
  type,
  code,
}: Pick<EndEvent, 'operation' | 'type' | 'code'>): Pick<Ended, 'isRead' | 'outcome'> {
  return isRefusal(type, code) ? { isRead: true, outcome: 'ok' } : { isRead: isRead(operation), outcome: type };
}

/** Operations that ended with the same load, operation, outcome and phase. */
export interface Measured {
  readonly load: string;
  readonly operation: string;
  readonly outcome: Outcome;
  /** See phaseOfOperation. */
  readonly phase: Phase;
  readonly count: number;
  /**
   * How many ended in this phase while their load ran, for rates. The quickest answer counts as no
   * time, so 10 operations a second are that rate even if each takes 3 s.
   */
  readonly completed: number;
  /** Microseconds, from the scheduled instant to the end. */
  readonly responseTime: LatencyHistogram;
  /** Microseconds, from the actual send to the end. */
  readonly serviceTime: LatencyHistogram;
  /** Whether one of them used the network itself, unlike a whole flow or a step. */
  readonly isRequest?: boolean;
  /** Microseconds from the send to the first byte of the answer. */
  readonly firstByte?: LatencyHistogram | undefined;
}
