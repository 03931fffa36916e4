// Compares a subject's failures before and after faults. `not-recovered.ts` and `unknown-recovery.ts` both use these functions.

import type { FaultWindow, ScenarioResult } from '../result/schema.ts';
import { isDisturbed, type Period, type Subject, type SubjectId, type Tally, tally } from '../result/subjects.ts';
import { exceeds, hasRisen } from './chance.ts';
import { DEFAULT_SHARE } from './limits.ts';

export type Faulted = Pick<ScenarioResult, 'faults' | 'phases' | 'loads' | 'casualties' | 'status'>;

/** A subject (an operation, request or check), with the data that is needed to judge its recovery. */
export interface Watched {
  readonly subject: Subject;
  /** The subject's periods, without the failures that a threshold on the phase `after` judges. */
  readonly periods: readonly Period[];
  /** The operations of the subject's load. */
  readonly operations: readonly Subject[];
}

/** Number of failures in a row that show that a subject which never failed before is broken. */
const MIN_FAILURES_IN_A_ROW = 3;

/**
 * Whether recovery can be judged up to `untilMs`. It cannot after an unproven fault, which may not have been undone. Nor can it
 * after a member stayed down, which is reported separately or is allowed.
 */
export function canBeJudged({ faults, casualties = [] }: Faulted, untilMs: number): boolean {
  return (
    faults.every(({ startMs, proof }) => proof.proven || startMs >= untilMs) && casualties.every(({ atMs }) => atMs >= untilMs)
  );
}

/**
 * Counts a subject's successes and failures outside faults and recovery. A warm-up with failures counts only if there is no other
 * data.
 */
export function tallyBefore(periods: readonly Period[]): Tally {
  const undisturbed = periods.filter((period) => !isDisturbed(period));
  const warm = tally(undisturbed.filter(({ phase, failures }) => phase !== 'warmup' || failures.length === 0));
  return warm.tried > 0 ? warm : tally(undisturbed);
}

export function isWorse(before: Tally, after: Tally): boolean {
  const isBroken = before.failed === 0 && after.succeeded === 0 && after.failed >= MIN_FAILURES_IN_A_ROW;
  return isBroken || (hasRisen(before, after) && exceeds(after, DEFAULT_SHARE));
}

export function latest(periods: readonly Period[], field: 'lastSuccessMs' | 'lastFailureMs'): number {
  return periods.reduce((atMs, period) => Math.max(atMs, period[field] ?? 0), 0);
}

export function lastToEnd(faults: readonly FaultWindow[]): FaultWindow {
  return faults.reduce((last, fault) => (fault.endMs > last.endMs ? fault : last));
}

/** Keeps only the innermost failing subjects, because a request that fails makes its step and its iteration fail too. */
export function withoutConsequences<T extends { readonly subject: SubjectId }>(all: readonly T[]): T[] {
  const inner: Partial<Record<Subject['kind'], readonly Subject['kind'][]>> = {
    iteration: ['step', 'request'],
    step: ['request'],
  };
  return all.filter(
    ({ subject }) => !all.some(({ subject: other }) => other.load === subject.load && inner[subject.kind]?.includes(other.kind)),
  );
}
