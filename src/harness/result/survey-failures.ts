// Describes the requests that failed in a survey.

import { plural } from '../../runtime/numbers.ts';
import type { SurveyedRoute } from './parts/survey.ts';
import type { ScenarioResult } from './schema.ts';
import { showFixedRequests } from './shown-names.ts';

/** Turns a status that the survey has stored, such as '401', into the error code that the load has for it. */
export function toErrorCode(failure = ''): string {
  return failure.replace(/^\d{3}$/, 'HTTP_$&');
}

/** Whether a route has failed under load with the same error as in the survey, so that one report of it is enough. */
export function failsAlikeUnderLoad({ load, failure }: SurveyedRoute, scenario: ScenarioResult): boolean {
  const hasError = scenario.failures.some((each) => each.load === load && each.code === toErrorCode(failure));
  // The errors of a flow are listed without their routes, so there the survey says more.
  return hasError && showFixedRequests(scenario).has(load);
}

/** No statistic of the load has the survey's requests, so their failures would not show anywhere else. */
export function describeSurveyFailures(routes: readonly SurveyedRoute[]): string[] {
  const [first, ...others] = routes.filter(({ failed, outside }) => failed > 0 && outside === undefined);
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : `, and so did requests of ${plural(others.length, 'other route')}`;
  return [
    `${first.failed} of ${plural(first.sent, 'request')} of ${first.name} failed in the survey (${toErrorCode(first.failure)})${more}`,
  ];
}
