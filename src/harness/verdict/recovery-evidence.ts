// Compares the failures of a subject (an operation, request or check) before and after faults. `not-recovered.ts` and
// `unknown-recovery.ts` both use these functions.

import type { FaultWindow, ScenarioResult } from '../result/schema.ts';
import { isDisturbed, type Period, type Subject, type SubjectId, type Tally, tally } from '../result/parts/subjects.ts';
import { exceeds, hasRisen } from './chance.ts';
import { DEFAULT_SHARE } from './limits.ts';

export type Faulted = Pick<ScenarioResult, 'faults' | 'phases' | 'loads' | 'casualties' | 'status' | 'configuration'>;

/** A subject (an operation, request or check), with the data that is needed to judge its recovery. */
export interface Watched {
  readonly subject: Subject;
  /** The subject's counts by period. Failures that one of the scenario's thresholds on the phase `after` judges are left out. */
  readonly periods: readonly Period[];
  /** The operations of the subject's load. */
  readonly operations: readonly Subject[];
}

/** An operation, request or check that never failed before counts as broken after this many failures in a row. */
const MIN_FAILURES_IN_A_ROW = 3;

/**
 * Whether recovery can be judged up to `untilMs`. Two earlier events prevent that. The first is a fault whose effect was not
 * observed, because such a fault may not have been undone. The second is a member that stayed down, because that is either
 * reported separately or allowed by the scenario.
 */
export function canBeJudged({ faults, casualties = [] }: Faulted, untilMs: number): boolean {
  return (
    faults.every(({ startMs, proof }) => proof.proven || startMs >= untilMs) && casualties.every(({ atMs }) => atMs >= untilMs)
  );
}

/**
 * Counts the successes and failures in the periods outside the phases `fault` and `recovery`. A warm-up with failures counts only
 * if there is no other data.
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

/**
 * Keeps only the innermost failures: a request rather than its step, and a step rather than its iteration. A request that fails
 * makes its step and its iteration fail too.
 */
export function withoutConsequences<T extends { readonly subject: SubjectId }>(all: readonly T[]): T[] {
  const inner: Partial<Record<Subject['kind'], readonly Subject['kind'][]>> = {
    iteration: ['step', 'request'],
    step: ['request'],
  };
  return all.filter(
    ({ subject }) => !all.some(({ subject: other }) => other.load === subject.load && inner[subject.kind]?.includes(other.kind)),
  );
}
