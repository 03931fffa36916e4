// Decides whether a scenario has passed. The exit code, every report and `hunt` are based on these reasons.

import { EXIT } from '../../runtime/exit-code.ts';
import { hasNoSuccess, isAboutFailures, isUnmeasured, loadsWithoutSuccess } from '../result/evidence.ts';
import type { Reason } from '../result/parts/reasons.ts';
import type { LoadResult, ScenarioResult, ThresholdResult } from '../result/schema.ts';
import { isOperation } from '../result/parts/subjects.ts';
import { judgeBackgroundWork } from './background-work.ts';
import { isBrokenByFailures } from './default-thresholds.ts';
import { doubtfulThresholds } from './doubtful-thresholds.ts';
import { findSpoiled, isLateness } from './lateness.ts';
import { findLimits } from './limits.ts';
import { noProgress } from './no-progress.ts';
import { findOutages } from './outages.ts';
import { judgeRecovery } from './recovery.ts';
import { findRedirectedFlows } from './redirected-flows.ts';
import { findStillSlow } from './still-slow.ts';
import { neverSucceeded, tooManyFailures } from './subject-failures.ts';
import { outlastsTest, withScriptReasons } from './script-reasons.ts';

/** Returns the reasons that a result has recorded. If it has not been judged yet, they are computed now. */
export function reasonsFor(scenario: ScenarioResult): readonly Reason[] {
  return scenario.reasons ?? decide(scenario);
}

export function isWarning({ exitCode }: Reason): boolean {
  return exitCode === EXIT.passed;
}

/** Returns the first reason that is about the failures of a single operation, request or check (a "subject"), or about an outage. */
export function findFailedSubject(scenario: ScenarioResult): Reason | undefined {
  return reasonsFor(scenario).find((reason) => ('subject' in reason || 'silence' in reason) && !isWarning(reason));
}

/** Returns every reason why the scenario has not passed, and its warnings. It depends only on the result. */
export function decide(scenario: ScenarioResult): Reason[] {
  return withScriptReasons(applyRules(scenario), scenario);
}

function applyRules(scenario: ScenarioResult): Reason[] {
  const violations = judgeChecks(scenario, 'violated');
  const invalid = scenario.invalid.map((_, at): Reason => ({ kind: 'invalid', exitCode: EXIT.invalid, invalid: at }));
  // Lateness comes last, because any wrong result outranks it.
  const late = invalid.filter((reason) => isLateness(reason, scenario));
  const broken = invalid.filter((reason) => !late.includes(reason));
  // If the scenario could not run properly, its failure counts say nothing about the system, so they are not judged.
  if (scenario.status === 'failed') return [...violations, ...broken, { kind: 'failed', exitCode: EXIT.error }, ...late];
  const found = [
    ...judgeMembers(scenario),
    ...judgeLoads(scenario),
    ...judgeSubjects(scenario),
    ...findStillSlow(scenario),
    ...judgeBackgroundWork(scenario),
    ...findRedirectedFlows(scenario),
    ...doubtfulThresholds(scenario),
  ];
  const missed = judgeThresholds(scenario);
  const spoiled = late.length > 0 ? findSpoiled(scenario) : [];
  const isTrusted = (result: ThresholdResult | undefined): boolean => !spoiled.some((each) => each === result);
  const certain = missed.filter((reason) => !('threshold' in reason) || isTrusted(scenario.thresholds[reason.threshold]));
  const doubts = [...(broken.length > 0 ? broken : unprovenFaults(scenario)), ...judgeChecks(scenario, 'unknown')];
  return [...violations, ...doubts, ...found, ...certain, ...judgeEnding(scenario, missed), ...late, ...warnOfLateness(scenario)];
}

function judgeChecks({ checks, verdicts }: ScenarioResult, verdict: 'violated' | 'unknown'): Reason[] {
  const reason =
    verdict === 'violated'
      ? ({ kind: 'violation', exitCode: EXIT.violated } as const)
      : ({ kind: 'undecided-check', exitCode: EXIT.invalid } as const);
  const found = checks.flatMap((check, at) => (check.verdict === verdict ? [{ ...reason, check: at }] : []));
  return found.length === 0 && verdicts.correct === verdict ? [reason] : found;
}

/** Warns of a late generator, unless it has made the run invalid. */
function warnOfLateness(scenario: ScenarioResult): Reason[] {
  const isWarned = (scenario.lateness ?? []).length > 0 && !scenario.invalidKinds.includes('lateness');
  return isWarned ? [{ kind: 'late-generator', exitCode: EXIT.passed }] : [];
}

function judgeMembers({ casualties = [] }: ScenarioResult): Reason[] {
  return casualties.flatMap(({ excused }, at) =>
    excused ? [] : [{ kind: 'casualty', exitCode: EXIT.thresholds, casualty: at }],
  );
}

/** Returns a reason for each fault whose effect was not observed. A run with such a fault proves nothing. */
function unprovenFaults({ faults, status }: ScenarioResult): Reason[] {
  return faults.flatMap(({ proof }, at) => {
    // A killed run has stored its faults without observations. Such a fault counts as unfinished, not as having had no effect.
    const isUnfinished = proof.cutShort === true || (proof.observations.length === 0 && status !== 'complete');
    return proof.proven
      ? []
      : [{ kind: isUnfinished ? 'unfinished-fault' : 'unproven-fault', exitCode: EXIT.invalid, fault: at }];
  });
}

function judgeLoads(scenario: ScenarioResult): Reason[] {
  const withoutSuccess = loadsWithoutSuccess(scenario);
  const isComplete = scenario.status === 'complete';
  return scenario.loads.flatMap((load, at): Reason[] => {
    if (withoutSuccess.includes(load))
      return [{ kind: 'load-without-success', exitCode: isEndless(load, scenario) ? EXIT.passed : EXIT.thresholds, load: at }];
    const warning = { exitCode: EXIT.passed, load: at };
    return [
      ...(isComplete && load.cutOffInPause !== undefined ? [{ kind: 'cut-off', ...warning } as const] : []),
      ...(load.rowsRanOutAtMs === undefined ? [] : [{ kind: 'out-of-rows', ...warning } as const]),
    ];
  });
}

/** Whether a script that runs by itself has no successful iteration only because none has ended. Its requests are judged. */
function isEndless(load: LoadResult, { script, subjects = [] }: ScenarioResult): boolean {
  return script?.isAlone === true && outlastsTest(load, subjects);
}

/** Judges each subject (an operation, request or check). A subject gets at most one reason, the most specific that applies. */
function judgeSubjects(scenario: ScenarioResult): Reason[] {
  // Do not judge an interrupted run: Ctrl-C may have stopped the members too, and caused failures.
  if (scenario.subjects === undefined || scenario.status === 'interrupted') return [];
  const limits = findLimits(scenario.thresholds);
  const withoutSuccess = loadsWithoutSuccess(scenario).flatMap((load) => (isEndless(load, scenario) ? [] : load.load));
  const subjects = scenario.subjects.filter(({ load }) => !withoutSuccess.includes(load));
  // Users who hang send nothing in the phase `after`. A threshold on it then has no value, and must not hide the hang.
  const measured = scenario.thresholds.filter((result) => !isUnmeasured(result));
  const recovery = judgeRecovery(scenario, subjects, findLimits(measured));
  const unrecovered = recovery.flatMap((reason) => ('subject' in reason ? (reason.subject ?? []) : []));
  const isKnown = scenario.thresholds.some(isBrokenByFailures);
  const own = subjects.flatMap((subject) => {
    const ofLoad = unrecovered.filter(({ load }) => load === subject.load);
    if (ofLoad.some(({ kind, name }) => kind === subject.kind && name === subject.name)) return [];
    const operations = subjects.filter((each) => isOperation(each) && each.load === subject.load);
    // A load's only operation is not judged here, because the default thresholds already judge the whole load.
    const isWholeLoad = isOperation(subject) && operations.length === 1;
    const never = isWholeLoad ? undefined : neverSucceeded(subject, limits, scenario);
    if (never !== undefined && !isWarning(never)) return [never];
    // Do not judge this failure rate if another reason already reports the failures. Also skip a saturation test, which is meant
    // to overload the system.
    const isExempt = isKnown || ofLoad.length > 0 || scenario.saturation?.load === subject.load;
    return (isExempt ? undefined : tooManyFailures(subject, limits, operations)) ?? never ?? [];
  });
  // Look for outages only in loads whose failures no other reason reports.
  const reported = [...recovery, ...own].flatMap((reason) =>
    'subject' in reason && !isWarning(reason) ? [reason.subject?.load] : [],
  );
  const unreported = isKnown ? [] : scenario.loads.filter(({ load }) => ![...withoutSuccess, ...reported].includes(load));
  const outages = unreported.flatMap((load) => findOutages(scenario, load, limits));
  return [...recovery, ...own, ...outages, ...subjects.flatMap((subject) => noProgress(scenario, subject, limits) ?? [])];
}

function judgeThresholds(scenario: ScenarioResult): Reason[] {
  // If no operation succeeded, that is reported as its own reason. Missed thresholds on failures would only repeat it.
  const isDown = hasNoSuccess(scenario) && !scenario.loads.some((load) => isEndless(load, scenario));
  return scenario.thresholds.flatMap((result, threshold): Reason[] => {
    if (result.passed || (isDown && isAboutFailures(result))) return [];
    return [
      result.undecided === true
        ? { kind: 'undecided-threshold', exitCode: EXIT.invalid, threshold }
        : { kind: 'threshold', exitCode: EXIT.thresholds, threshold },
    ];
  });
}

/**
 * Gives an aborted run a reason if it has no other reason. That can happen because the threshold that aborted the run may hold
 * again once the operations in flight have ended.
 */
function judgeEnding(scenario: ScenarioResult, missed: readonly Reason[]): Reason[] {
  const isUnexplained = scenario.status === 'aborted' && missed.length + loadsWithoutSuccess(scenario).length === 0;
  return [
    ...(isUnexplained ? [{ kind: 'aborted', exitCode: EXIT.thresholds } as const] : []),
    ...(scenario.verdicts.changed === 'slower' ? [{ kind: 'slower', exitCode: EXIT.regression } as const] : []),
  ];
}
