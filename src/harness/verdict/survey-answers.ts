// Answers the questions that the passes of a scenario add: whether the survey worked, and what the user has left out.

import { EXIT } from '../../runtime/exit-code.ts';
import { describeServers } from '../result/parts/outside.ts';
import type { PassFailure } from '../result/parts/pass-failures.ts';
import type { Question, PlannedQuestion } from '../result/parts/questions.ts';
import { toErrorCode } from '../result/survey-failures.ts';
import { hasBlockedFailure, type SurveyedRoute, type SurveyResult } from '../result/parts/survey.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { ScenarioTopics } from './scenario-topics.ts';
import { isUnanswered } from '../result/parts/subjects.ts';
import { formatCount, namesInShort } from '../../runtime/numbers.ts';
import type { DataGrowth } from '../result/parts/data-growth.ts';
import { answerSuite } from './suite-answers.ts';

/** Matches the error codes of a server that could not handle a request. */
const BREAKDOWN = /^(?:HTTP_5\d\d|ECONNRESET|INTERNAL)$/;

export function answerPasses(scenario: ScenarioResult): Question[] {
  const { leftOut = [], configuration } = scenario;
  const reason = `--passes ${String(configuration['passes'])} leaves out the pass that would measure this`;
  return [
    ...(scenario.passFailures ?? []).map((failure) => answerFailure(scenario.name, failure)),
    ...answerSurvey(scenario),
    ...listBlockedRoutes(scenario),
    ...(scenario.dataGrowth ? [answerGrowth(scenario.name, scenario.dataGrowth)] : []),
    ...listBrokenByData(scenario),
    ...leftOut.map((asked): Question => ({ ...asked, answer: 'outside the scope', reason })),
  ];
}

function answerFailure(name: string, { pass, member, exitCode, summary, reason }: PassFailure): Question {
  const asked = { topic: pass, name, figure: member === undefined ? 'correctness' : `survival of ${member}`, summary, reason };
  return exitCode === EXIT.invalid ? { ...asked, answer: 'not answered' } : { ...asked, answer: 'failed', exitCode };
}

function answerSurvey(scenario: ScenarioResult): Question[] {
  const { name, status, survey, outside } = scenario;
  if (status === 'interrupted') return [];
  if (survey?.suite !== undefined) return answerSuite(name, survey.suite.problems);
  const asked = new ScenarioTopics(name).survey();
  if (survey === undefined)
    return outside?.stoppedBecause === undefined
      ? []
      : [{ ...asked, answer: 'outside the scope', reason: outside.stoppedBecause }];
  const problem = survey.problem ?? survey.ownSystem?.problem;
  const failing = survey.routes.filter((route) => failsOnlyInSurvey(route, scenario) && !mayNeedBlockedServer(route, survey));
  if (problem === undefined && failing.length === 0) return [{ ...asked, answer: 'held' }];
  const logs = survey.ownSystem === undefined ? '' : `Its services' output is in ${survey.ownSystem.folder}, beside run.json. `;
  const failure = failing[0]?.failure === undefined ? '' : ` (${toErrorCode(failing[0].failure)})`;
  return [
    {
      ...asked,
      answer: 'not answered',
      summary: 'the survey is incomplete',
      reason:
        problem === undefined
          ? `${namesInShort(failing.map((route) => route.name))} worked under load, but always failed in the survey${failure}`
          : `the survey did not end as planned: ${problem.split('\n')[0]}`,
      remedy: `${logs}To run without the survey, add --passes timed.`,
    },
  ];
}

/** A route may fail for a blocked server without trying it, as behind a circuit breaker, or for want of another route's response. */
function mayNeedBlockedServer({ outside, failed }: SurveyedRoute, survey: SurveyResult): boolean {
  return outside !== undefined || (failed > 0 && hasBlockedFailure(survey));
}

/** Lists the routes that a passed survey says nothing about. */
function listBlockedRoutes({ name, survey }: ScenarioResult): Question[] {
  const blocked = survey?.routes.filter((route) => route.figures === undefined && mayNeedBlockedServer(route, survey)) ?? [];
  return blocked.map((route) => ({
    topic: 'surveyed route',
    name: `${name}: ${route.load}: ${route.name}`,
    answer: 'outside the scope',
    reason:
      route.outside === undefined
        ? 'it failed while the outside server of another route was blocked'
        : `it needs ${describeServers(route.outside)}`,
  }));
}

/** The load's own rules judge a route that fails under load too. */
function failsOnlyInSurvey({ load, name, sent, failed }: SurveyedRoute, { requests }: ScenarioResult): boolean {
  const ofLoad = requests.filter((row) => row.load === load);
  // A load of one URL names its requests by their method alone.
  const named = ofLoad.find((row) => row.name === name) ?? (ofLoad.length <= 2 ? ofLoad[0] : undefined);
  return sent > 0 && failed === sent && named !== undefined && named.failed < named.count;
}

/** Lists the routes that break with more data. A refusal such as 409 may be a quota, and a failed check may expect little data. */
function listBrokenByData({ name: scenario, dataGrowth }: ScenarioResult): Question[] {
  return (dataGrowth?.routes ?? []).flatMap(({ name, failed }): Question[] => {
    if (failed === undefined) return [];
    const code = toErrorCode(failed.failure);
    if (!BREAKDOWN.test(code) && !isUnanswered([{ code }])) return [];
    return [
      {
        topic: 'growth test',
        name: scenario,
        figure: name,
        answer: 'failed',
        exitCode: EXIT.thresholds,
        summary: 'a route fails with more data',
        reason: `${name} worked with less data, but all its requests failed at the size ${formatCount(failed.size)} (${code})`,
      },
    ];
  });
}

/** Answers whether the experiment has worked. */
export function answerGrowth(scenario: string, { problem, remedy }: Pick<DataGrowth, 'problem' | 'remedy'>): Question {
  const asked: PlannedQuestion = { topic: 'growth test', name: scenario };
  if (problem === undefined) return { ...asked, answer: 'held' };
  const summary = 'growth with the data is not known';
  return {
    ...asked,
    answer: 'not answered',
    summary,
    reason: `the growth test is incomplete: ${problem}`,
    ...(remedy && { remedy }),
  };
}
