// Hands the failures of a pass with a system of its own to the verdict of the run.

import { EXIT } from '../../runtime/exit-code.ts';
import type { Death } from '../faults/members/member-failures.ts';
import { describeReason } from '../report/text/verdict/reason-sentences.ts';
import { isAboutFailures } from '../result/evidence.ts';
import type { PassFailure } from '../result/parts/pass-failures.ts';
import type { Reason } from '../result/parts/reasons.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { isAboutWork } from '../verdict/background-work.ts';
import { blamesSystem } from '../verdict/blame.ts';
import { reasonsFor } from '../verdict/decide.ts';
import { hasBlockedFailure } from '../result/parts/survey.ts';
import type { OutsideNeededError } from './outside/confine.ts';
import { describeShortLoad } from './survey-notes.ts';
import { summariseFailure } from '../verdict/summaries.ts';

export interface SurveyReasons {
  /** These fail the run. */
  readonly failures: readonly PassFailure[];
  /** Why the survey has no answer. */
  readonly problem: string | undefined;
  /** Failed requests of the short load. That load goes through links at a rate that is not fitted yet, so they fail no run. */
  readonly loadFailures: readonly string[];
}

/** Sorts the reasons of a survey by what they mean for the run. The timed pass judges the thresholds on calls. */
export function judgeSurveyPass(result: ScenarioResult): SurveyReasons {
  const failures = blameForDeaths('survey', result.casualties ?? []);
  const loadFailures: string[] = [];
  const reasons = reasonsFor(result).filter((reason) => blamesSystem(reason) || isAboutWork(reason));
  // Jobs may also fail because the short load is too high, or because a service behind the worker needs a blocked server.
  const canJudgeWork = reasons.every(isAboutWork) && result.outside === undefined;
  for (const reason of reasons) {
    const { kind, exitCode } = reason;
    const sentence = `in the survey, ${describeReason(reason, result) ?? kind}`;
    if (kind === 'violation' || kind === 'script-stopped' || canJudgeWork)
      failures.push({ pass: 'survey', exitCode, summary: summariseFailure(reason, [result]), reason: sentence });
    else if (kind !== 'casualty' && !isOnCalls(reason, result)) {
      const details = isOnFailedOperations(reason, result) ? describeShortLoad(result) : [];
      loadFailures.push(...(details.length > 0 ? details : [sentence]));
    }
  }
  return {
    failures,
    problem: findProblem(result),
    loadFailures: hasBlockedFailure(result.survey) ? [] : [...new Set(loadFailures)],
  };
}

export function blameForDeaths(pass: PassFailure['pass'], deaths: readonly Death[]): PassFailure[] {
  return deaths.map(({ member, reason, lastLines }) => ({
    pass,
    exitCode: EXIT.thresholds,
    summary: 'a service did not survive',
    reason: `in the ${pass}, ${reason}`,
    member,
    lastLines,
  }));
}

/** A death that did not recur without profilers may be their fault or a rare one of the service, so the run has no answer. */
export function doubtDeaths(pass: PassFailure['pass'], deaths: readonly Death[]): PassFailure[] {
  return blameForDeaths(pass, deaths).map((failure) => ({
    ...failure,
    exitCode: EXIT.invalid,
    summary: 'a service ended while it had a profiler',
    reason: `${failure.reason}. ${ONLY_WITH_PROFILERS}`,
  }));
}

export const ONLY_WITH_PROFILERS =
  'That did not happen on a system without profilers, so the cause is a rare fault or the profiler. Set WINDTUNNEL_PROFILES=off to run without them';

/** Returns the deaths in a survey that was given up. If the cause of one is not known, the run has no answer. */
export function judgeGivenUpSurvey({ deaths, doubtfulDeaths }: OutsideNeededError): PassFailure[] {
  const doubts = blameForDeaths('survey', doubtfulDeaths).map((failure) => ({
    ...failure,
    exitCode: EXIT.invalid,
    summary: 'a service ended while an outside server was blocked',
    reason: `${failure.reason}. ${MAY_NOT_NEED_SERVER}. --passes combined skips the survey`,
  }));
  return [...blameForDeaths('survey', deaths), ...doubts];
}

export const MAY_NOT_NEED_SERVER =
  'Its output does not blame the blocked server, so it may have a fault of its own. To find out, allow that server with --allow-outside';

export function withPassFailures(result: ScenarioResult, added: readonly PassFailure[]): ScenarioResult {
  return added.length === 0 ? result : { ...result, passFailures: [...(result.passFailures ?? []), ...added] };
}

export function withNotes(result: ScenarioResult, added: readonly string[]): ScenarioResult {
  return added.length === 0 ? result : { ...result, notes: [...(result.notes ?? []), ...added] };
}

function isOnFailedOperations(reason: Reason, { thresholds }: ScenarioResult): boolean {
  if (reason.kind !== 'threshold') return reason.kind === 'load-without-success';
  return thresholds[reason.threshold]?.metric.startsWith('operations_failed') === true;
}

/** A survey has no thresholds but those on calls, and the default ones on failures and dropped iterations. */
function isOnCalls(reason: Reason, { thresholds }: ScenarioResult): boolean {
  const threshold = reason.kind === 'threshold' ? thresholds[reason.threshold] : undefined;
  return threshold !== undefined && !isAboutFailures(threshold);
}

/** A short load may be late, and still shows calls. A link or a generator that ended has spoiled the survey. */
function findProblem({ status, statusReason, failedTeardown, invalid, invalidKinds }: ScenarioResult): string | undefined {
  if (status !== 'complete' && failedTeardown === undefined) return statusReason ?? status;
  return invalid.find((_, at) => invalidKinds[at] !== 'lateness');
}
