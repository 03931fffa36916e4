// After a fault has ended and the phase `recovery` has passed, every subject (an operation, request or check) that worked before
// must work again. This file selects the subjects and periods to judge. `not-recovered.ts` and `unknown-recovery.ts` have the two
// rules.

import type { Reason } from '../result/parts/reasons.ts';
import { isOperation, type Period, type Subject } from '../result/parts/subjects.ts';
import { isInsideOperation, type Limit, limitsOn, withoutJudged } from './limits.ts';
import { firstFailure } from './not-recovered.ts';
import { type Faulted, type Watched, withoutConsequences } from './recovery-evidence.ts';
import { unknownRecovery } from './unknown-recovery.ts';

/**
 * Returns a reason for each operation, request or check that did not recover. Adds a warning if the recovery of some of them is
 * not known.
 */
export function judgeRecovery(scenario: Faulted, subjects: readonly Subject[], limits: readonly Limit[]): Reason[] {
  if (scenario.faults.length === 0) return [];
  const onPhase = (phase: Period['phase']): Limit[] => limits.filter(({ selector }) => selector.tags.phase === phase);
  const watched = subjects.flatMap((subject) => watch(subject, subjects, onPhase('after')));
  const broken = withoutConsequences(watched.flatMap((each) => firstFailure(scenario, each) ?? []));
  const others = watched.filter(({ subject }) => !broken.some((reason) => reason.subject.load === subject.load));
  return [...broken, ...unknownRecovery(scenario, others, onPhase('recovery'))];
}

/**
 * Prepares a subject (an operation, request or check) for the recovery rules. Returns nothing for a connection, or if a threshold
 * on the phase `after` judges the subject.
 */
function watch(subject: Subject, all: readonly Subject[], onAfter: readonly Limit[]): Watched[] {
  // A connection is not judged itself, because the operations that use it show whether it works.
  if (subject.kind === 'connection') return [];
  const ofLoad = all.filter(({ load }) => load === subject.load);
  // A flow and its requests fail together, so a threshold on the flow also applies to its requests, and the other way round.
  const isTied = (other: Subject): boolean =>
    isInsideOperation(subject) ? other.kind === 'iteration' : subject.kind === 'iteration' && isFailingPart(other);
  const own = [subject, ...ofLoad.filter(isTied)].flatMap((each) => limitsOn(each, onAfter));
  const isJudged = withoutJudged([{ phase: 'after', startMs: 0, succeeded: 0, failures: [] }], own).length === 0;
  return isJudged ? [] : [{ subject, periods: withoutJudged(subject.periods, own), operations: ofLoad.filter(isOperation) }];
}

function isFailingPart(subject: Subject): boolean {
  return isInsideOperation(subject) && subject.periods.some(({ phase, uncaught }) => phase === 'after' && uncaught !== undefined);
}
