// Answers the questions of one scenario. A reason answers the question that it is about. Any other question holds only if the
// result has evidence for it.

import { known } from '../../runtime/assert.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import { hasNoSuccess, isAboutFailures, nameOfCheck } from '../result/evidence.ts';
import { type PlannedQuestion, type Question, questionKey } from '../result/parts/questions.ts';
import type { Reason } from '../result/parts/reasons.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { isLocalDoubt, spoilsOthers } from './blame.ts';
import { isWarning, reasonsFor } from './decide.ts';
import { omitImplied } from './default-thresholds.ts';
import { findSpoiled, isLateness } from './lateness.ts';
import { isBlocking } from './questions.ts';
import { canBeJudged } from './recovery-evidence.ts';
import { ScenarioTopics } from './scenario-topics.ts';
import { summariseExitCode, summariseFailure } from './summaries.ts';
import { answerPasses } from './survey-answers.ts';

/** Warnings that remark on a question which has held. Any other warning says that the scenario does not ask its question. */
const REMARKS: ReadonlySet<Reason['kind']> = new Set([
  'low-percentile',
  'held-without-warm-up',
  'cut-off',
  'out-of-rows',
  'redirected',
  'still-slow',
  'late-generator',
]);

/** Makes the sentence for a reason. It has no influence on the answer. */
export type DescribeReason = (reason: Reason, scenario: ScenarioResult) => string | undefined;

/** @param all the scenarios of the run */
export function answerScenario(scenario: ScenarioResult, all: readonly ScenarioResult[], describe: DescribeReason): Question[] {
  const reasons = reasonsFor(scenario).filter((reason) => !(isWarning(reason) && REMARKS.has(reason.kind)));
  const answers = [
    ...reasons.map((reason) => answerByReason(reason, scenario, all, describe)),
    ...answerCoveredThresholds(reasons, scenario, all),
    ...listOutsideScope(scenario),
  ];
  const answered = new Set(answers.map(questionKey));
  const isExplained = scenario.status === 'interrupted' || answers.some(isBlocking);
  const rest = listEvidence(scenario)
    .filter(([asked]) => !answered.has(questionKey(asked)))
    .map(([asked, hasHeld]): Question => {
      if (hasHeld) return { ...asked, answer: 'held' };
      if (isExplained) return { ...asked, answer: 'not answered', reason: '' };
      const reason = `the ${asked.topic} '${asked.name}' has no result`;
      return { ...asked, answer: 'not answered', reason, remedy: 'Let the load run for longer.' };
    });
  return [...answers, ...rest, ...answerPasses(scenario)];
}

function answerByReason(
  found: Reason,
  scenario: ScenarioResult,
  all: readonly ScenarioResult[],
  describe: DescribeReason,
): Question {
  const asked = { ...findQuestion(found, scenario), reason: describe(found, scenario) ?? '' };
  const { exitCode } = found;
  if (isWarning(found)) return { ...asked, answer: 'outside the scope' };
  if (exitCode !== EXIT.invalid) return { ...asked, answer: 'failed', exitCode, summary: summariseFailure(found, all) };
  return {
    ...asked,
    answer: 'not answered',
    ...(!isLocalDoubt(found, scenario) && { summary: summariseExitCode(exitCode) }),
    ...(spoilsOthers(found, scenario) && { spoilsOthers: true }),
  };
}

/** If nothing succeeded, the missed thresholds on failures have no reasons of their own. The reason of the load answers them. */
function answerCoveredThresholds(
  reasons: readonly Reason[],
  scenario: ScenarioResult,
  all: readonly ScenarioResult[],
): Question[] {
  const cause = reasons.find((reason) => reason.kind === 'load-without-success' && !isWarning(reason));
  if (cause === undefined || !hasNoSuccess(scenario)) return [];
  const topics = new ScenarioTopics(scenario.name);
  const answer = { answer: 'failed', exitCode: cause.exitCode, summary: summariseFailure(cause, all), reason: '' } as const;
  return scenario.thresholds
    .filter((each) => !each.passed && each.undecided !== true && isAboutFailures(each))
    .map((each) => ({ ...topics.threshold(each), ...answer }));
}

function findQuestion(reason: Reason, { name, thresholds, checks, faults, loads }: ScenarioResult): PlannedQuestion {
  const topics = new ScenarioTopics(name);
  if ('threshold' in reason) return topics.threshold(known(thresholds[reason.threshold], 'the threshold of a reason'));
  switch (reason.kind) {
    case 'violation':
    case 'undecided-check': {
      const check = checks[reason.check ?? -1];
      return check === undefined ? topics.correctness() : topics.check(nameOfCheck(check));
    }
    case 'invalid':
      return topics.validity();
    case 'unproven-fault':
    case 'unfinished-fault':
      return known(topics.faults(faults)[reason.fault], 'the fault of a reason');
    case 'not-recovered':
    case 'still-waiting':
    case 'recovery-unknown':
    case 'still-slow':
      return topics.recovery();
    case 'load-without-success':
      return topics.load(known(loads[reason.load], 'the load of a reason').load);
    case 'never-succeeded':
    case 'too-many-failures':
    case 'no-progress':
      return { ...topics.load(reason.subject.load), figure: `${reason.subject.kind} ${reason.subject.name}` };
    case 'redirected':
      return { ...topics.load(reason.load), figure: 'redirects' };
    case 'stopped-working':
    case 'outage':
      return { ...topics.load(reason.load), figure: 'outages' };
    default:
      return topics.scenario();
  }
}

/** A fault is skipped only if it is optional, if this system or machine cannot have it, or if its members have ended. */
function listOutsideScope({ name, faults, skippedFaults = [], casualties = [] }: ScenarioResult): Question[] {
  const topics = new ScenarioTopics(name);
  const skipped = topics
    .faults([...faults, ...skippedFaults])
    .slice(faults.length)
    .map((asked, at) => ({ ...asked, reason: skippedFaults[at]?.reason ?? '' }));
  const mayStop = casualties.length > 0 && casualties.every(({ excused }) => excused);
  const recovery = mayStop ? [{ ...topics.recovery(), reason: 'a service has stopped, which the scenario allows' }] : [];
  return [...skipped, ...recovery].map((each) => ({ ...each, answer: 'outside the scope' }));
}

/** Lists the questions that the result has data on, each with whether that data shows it to hold. */
function listEvidence(scenario: ScenarioResult): (readonly [PlannedQuestion, boolean])[] {
  const { name, status, loads, thresholds, checks, faults, verdicts } = scenario;
  const topics = new ScenarioTopics(name);
  const invalid = reasonsFor(scenario).filter(({ kind }) => kind === 'invalid');
  const isSound = status === 'complete' && invalid.every((reason) => isLateness(reason, scenario));
  const spoiled = isSound && invalid.length > 0 ? findSpoiled(scenario) : [];
  // If the subjects were not counted, the totals of the load must do.
  const hasCounts = (load: string): boolean => scenario.subjects?.some((subject) => subject.load === load) ?? true;
  return [
    [topics.scenario(), status === 'complete' || status === 'aborted'],
    ...loads.map(({ load, ended, failed }) => [topics.load(load), isSound && ended > failed && hasCounts(load)] as const),
    ...omitImplied(thresholds).map(
      (result) => [topics.threshold(result), isSound && result.passed && !spoiled.includes(result)] as const,
    ),
    ...(verdicts.correct === 'unchecked' ? [] : [[topics.correctness(), verdicts.correct !== 'unknown'] as const]),
    ...checks.map((check) => [topics.check(nameOfCheck(check)), check.verdict === 'valid'] as const),
    ...topics.faults(faults).map((asked, at) => [asked, faults[at]?.proof.proven === true] as const),
    ...(faults.length === 0 ? [] : [[topics.recovery(), isSound && canBeJudged(scenario, Infinity)] as const]),
  ];
}
