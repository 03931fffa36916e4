// After a fault has ended and `recovery` has passed, every subject that worked before must work again.

import { EXIT } from '../../runtime/exit-code.ts';
import type { Reason, ReasonOf } from '../result/reasons.ts';
import type { FaultWindow, ScenarioResult } from '../result/schema.ts';
import {
  identify,
  isDisturbed,
  isOperation,
  type Period,
  type Subject,
  type SubjectId,
  type Tally,
  tally,
} from '../result/subjects.ts';
import { exceeds, hasRisen } from './chance.ts';
import { DEFAULT_SHARE, isInsideOperation, type Limit, limitsOn, withoutJudged } from './limits.ts';
import { withoutUnfinished } from './subject-failures.ts';

type Faulted = Pick<ScenarioResult, 'faults' | 'phases' | 'loads' | 'casualties' | 'status'>;
type NotRecovered = ReasonOf<'not-recovered'>;

/** Number of failures in a row that show that a subject which never failed before is broken. */
const MIN_FAILURES_IN_A_ROW = 3;
/** With more failures after the last fault, the load has not ended too soon, whatever they show. */
const MAX_UNJUDGED_FAILURES = 10;
/** Least time for which an operation must have hung after the end of `recovery`. */
const MIN_WAIT_MS = 1_000;

/** A subject with what the rules need to know about it. */
interface Watched {
  readonly subject: Subject;
  /** Its periods, without the failures that a threshold on the phase `after` judges. */
  readonly periods: readonly Period[];
  /** The operations of its load. */
  readonly operations: readonly Subject[];
}

/** Returns a reason for each subject that did not recover, and a warning if that is not known for some. */
export function judgeRecovery(scenario: Faulted, subjects: readonly Subject[], limits: readonly Limit[]): Reason[] {
  if (scenario.faults.length === 0) return [];
  const onPhase = (phase: Period['phase']): Limit[] => limits.filter(({ selector }) => selector.tags.phase === phase);
  const watched = subjects.flatMap((subject) => watch(subject, subjects, onPhase('after')));
  const broken = withoutConsequences(watched.flatMap((each) => firstFailure(scenario, each) ?? []));
  const others = watched.filter(({ subject }) => !broken.some((reason) => reason.subject.load === subject.load));
  return [...broken, ...unknownRecovery(scenario, others, onPhase('recovery'))];
}

function watch(subject: Subject, all: readonly Subject[], onAfter: readonly Limit[]): Watched[] {
  // The operations of a connection show whether it works.
  if (subject.kind === 'connection') return [];
  const ofLoad = all.filter(({ load }) => load === subject.load);
  // A flow and its requests fail together, so a threshold on either speaks for both.
  const isTied = (other: Subject): boolean =>
    isInsideOperation(subject) ? other.kind === 'iteration' : subject.kind === 'iteration' && isFailingPart(other);
  const own = [subject, ...ofLoad.filter(isTied)].flatMap((each) => limitsOn(each, onAfter));
  const isJudged = withoutJudged([{ phase: 'after', startMs: 0, succeeded: 0, failures: [] }], own).length === 0;
  return isJudged ? [] : [{ subject, periods: withoutJudged(subject.periods, own), operations: ofLoad.filter(isOperation) }];
}

function isFailingPart(subject: Subject): boolean {
  return isInsideOperation(subject) && subject.periods.some(({ phase, uncaught }) => phase === 'after' && uncaught !== undefined);
}

function firstFailure(scenario: Faulted, watched: Watched): NotRecovered | undefined {
  for (const { phase, startMs, endMs } of scenario.phases) {
    const failure = phase === 'after' && canBeJudged(scenario, endMs) ? failureIn(scenario, watched, startMs, endMs) : undefined;
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/** A fault that was not proven may not have been undone. A member that stays down has a reason of its own, or is excused. */
function canBeJudged({ faults, casualties = [] }: Faulted, untilMs: number): boolean {
  return (
    faults.every(({ startMs, proof }) => proof.proven || startMs >= untilMs) && casualties.every(({ atMs }) => atMs >= untilMs)
  );
}

/** Judges one stretch of the phase `after`. */
function failureIn({ faults, loads = [] }: Faulted, watched: Watched, startMs: number, endMs: number): NotRecovered | undefined {
  const { subject, operations } = watched;
  const soFar = watched.periods.filter((period) => period.startMs < endMs);
  const before = tallyBefore(soFar.filter((period) => period.startMs < startMs));
  if (before.succeeded === 0) return undefined;
  const ended = faults.filter((fault) => fault.endMs <= startMs);
  const [lastSuccessMs, lastFailureMs] = [latest(soFar, 'lastSuccessMs'), latest(soFar, 'lastFailureMs')];
  const loadEndMs = loads.find(({ load }) => load === subject.load)?.endMs ?? endMs;
  const waitedMs = Math.min(lastFailureMs, loadEndMs, endMs) - startMs;
  const hangs = lastSuccessMs < lastToEnd(ended).endMs && waitedMs >= patienceMs(subject);
  const inside = soFar.filter((period) => period.startMs >= startMs);
  const after = tally(hangs ? inside : inside.map(withoutUnfinished));
  const found = { exitCode: EXIT.thresholds, subject: identify(subject), fault: faults.indexOf(blame(ended, lastSuccessMs)) };
  if (isWorse(before, after)) {
    const workedAgain = worksAgain(after, startMs, lastFailureMs, lastSuccessMs);
    return {
      kind: 'not-recovered',
      ...found,
      failed: after.failed,
      tried: after.tried,
      ...(workedAgain && { workedAgainMs: lastFailureMs }),
    };
  }
  const isLoadBlocked = operations.every(({ periods }) => periods.every((period) => period.startMs !== startMs));
  if (!hangs || !isLoadBlocked) return undefined;
  const waiting = soFar.filter((period) => (period.lastFailureMs ?? 0) > startMs);
  const { failed, tried } = tally(waiting);
  // A sound system may never respond to a request that a fault has swallowed.
  const isProven = waiting.some((period) => period.startMs >= lastToEnd(ended).endMs);
  return { kind: 'still-waiting', ...found, failed, tried, exitCode: isProven ? EXIT.thresholds : EXIT.invalid };
}

/** Counts how a subject did without faults. A warm-up with failures counts only if there is nothing else. */
function tallyBefore(periods: readonly Period[]): Tally {
  const undisturbed = periods.filter((period) => !isDisturbed(period));
  const warm = tally(undisturbed.filter(({ phase, failures }) => phase !== 'warmup' || failures.length === 0));
  return warm.tried > 0 ? warm : tally(undisturbed);
}

function isWorse(before: Tally, after: Tally): boolean {
  const isBroken = before.failed === 0 && after.succeeded === 0 && after.failed >= MIN_FAILURES_IN_A_ROW;
  return isBroken || (hasRisen(before, after) && exceeds(after, DEFAULT_SHARE));
}

/** Whether the successes at the end are too many for a subject that goes on failing now and then. */
function worksAgain({ failed }: Tally, startMs: number, lastFailureMs: number, lastSuccessMs: number): boolean {
  const meanGapMs = (lastFailureMs - startMs) / failed;
  return lastSuccessMs - lastFailureMs > 10 * meanGapMs;
}

/** How long an operation may go without a response before it counts as hanging. */
function patienceMs({ longestMs }: Subject): number {
  return Math.max(MIN_WAIT_MS, 2 * longestMs);
}

function latest(periods: readonly Period[], field: 'lastSuccessMs' | 'lastFailureMs'): number {
  return periods.reduce((atMs, period) => Math.max(atMs, period[field] ?? 0), 0);
}

function lastToEnd(faults: readonly FaultWindow[]): FaultWindow {
  return faults.reduce((last, fault) => (fault.endMs > last.endMs ? fault : last));
}

/** Returns the first fault that no success followed, or else the one that ended last. */
function blame(ended: readonly FaultWindow[], lastSuccessMs: number): FaultWindow {
  return ended.toSorted((a, b) => a.endMs - b.endMs).find(({ endMs }) => endMs > lastSuccessMs) ?? lastToEnd(ended);
}

/** A request that fails makes its step and its iteration fail too. Only the innermost subject is reported. */
function withoutConsequences<T extends { readonly subject: SubjectId }>(all: readonly T[]): T[] {
  const inner: Partial<Record<Subject['kind'], readonly Subject['kind'][]>> = {
    iteration: ['step', 'request'],
    step: ['request'],
  };
  return all.filter(
    ({ subject }) => !all.some(({ subject: other }) => other.load === subject.load && inner[subject.kind]?.includes(other.kind)),
  );
}

/**
 * Reports subjects that worked before the last fault, and were not seen to work after it. That is a
 * warning, unless one was still failing when the load ended and no threshold on `recovery` allows it.
 */
function unknownRecovery(scenario: Faulted, watched: readonly Watched[], onRecovery: readonly Limit[]): Reason[] {
  const { faults, status } = scenario;
  if (status !== 'complete') return [];
  const last = lastToEnd(faults);
  const met = watched.filter(
    ({ periods }) => Math.max(latest(periods, 'lastSuccessMs'), latest(periods, 'lastFailureMs')) >= last.startMs,
  );
  const unknown = (met.length > 0 ? met : watched).filter((each) => isUnknown(each, last));
  const failing = unknown.filter(({ subject, periods, operations }) => {
    const limits = [subject, ...(isInsideOperation(subject) ? operations : [])].flatMap((each) => limitsOn(each, onRecovery));
    const since = periods.filter((period) => period.startMs >= last.endMs).map(withoutUnfinished);
    const isWorseNow = isWorse(
      tallyBefore(periods.filter((period) => period.startMs < last.startMs)),
      tally(withoutJudged(since, limits)),
    );
    return isWorseNow && tally(since).succeeded === 0 && canBeJudged(scenario, Infinity);
  });
  const [some, exitCode] = failing.length > 0 ? [failing, EXIT.invalid] : [unknown, EXIT.passed];
  const subjects = withoutConsequences(some).map(({ subject }) => identify(subject));
  return subjects.length === 0 ? [] : [{ kind: 'recovery-unknown', exitCode, subjects, fault: faults.indexOf(last) }];
}

function isUnknown({ subject, periods }: Watched, last: FaultWindow): boolean {
  const isAfter = ({ phase, startMs }: Period): boolean => phase === 'after' && startMs >= last.endMs;
  const after = tally(subject.periods.filter(isAfter).map(withoutUnfinished));
  const withFailures = periods.filter((period) => withoutUnfinished(period).failures.length > 0);
  const lastFailureMs = latest(withFailures, 'lastFailureMs');
  const works = after.succeeded > 0 || latest(periods, 'lastSuccessMs') > Math.max(last.endMs, lastFailureMs);
  // A request may belong to a login that no user repeats.
  const isExpected = isOperation(subject) || lastFailureMs >= last.startMs;
  return isExpected && !works && after.failed <= MAX_UNJUDGED_FAILURES && tallyBefore(periods).succeeded > 0;
}
