// Gives the timed pass the calls that the survey has read on a system of its own.

import { join } from 'node:path';
import type { ReceivedSpan } from '../../observe/traces/received-span.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { SurveyPass } from '../run-options.ts';
import type { Observer } from './observer.ts';

/** The folder beside run.json that has the files of the survey's system. */
export const SURVEY_FOLDER = 'survey';

export function observeSurveyPass(pass: SurveyPass): Observer {
  const { result, calls } = pass;
  return {
    finish: () => ({
      evidence: {
        surveyed: result,
        // The calls happened in another system, so no trace of the timed pass has any of them.
        calls: calls && { ...calls, completeTrace: () => [], passSpans: () => calls.passSpans().map(markAsSurvey) },
      },
      describe: () => describeSurveyPass(pass),
      notes: result.notes ?? [],
    }),
  };
}

/** Returns the survey's parts of the scenario's result. */
export function describeSurveyPass({ result }: SurveyPass): Pick<ScenarioResult, 'calls' | 'ledger' | 'survey'> {
  const { name, calls, ledger, survey = { durationMs: 0, rounds: 0, routes: [] }, durationMs, requests, totals } = result;
  const problem = findProblem(result);
  const ownSystem = {
    loadMs: durationMs,
    requests: requests?.[0]?.count ?? totals.started,
    folder: join(SURVEY_FOLDER, name),
    ...(problem !== undefined && { problem }),
  };
  return { ...(calls && { calls }), ...(ledger && { ledger: { ...ledger, pass: 'survey' } }), survey: { ...survey, ownSystem } };
}

/** A short load may be late or fail at times, and still shows calls. A member or a generator that ended has spoiled the survey. */
function findProblem({ status, statusReason, failedTeardown, invalid, invalidKinds = [] }: ScenarioResult): string | undefined {
  if (status !== 'complete' && failedTeardown === undefined) return statusReason ?? status;
  return invalid.find((_, at) => invalidKinds[at] !== 'lateness');
}

function markAsSurvey(span: ReceivedSpan): ReceivedSpan {
  const name = span.parentSpanId === undefined ? `${span.name} (survey)` : span.name;
  return { ...span, name, attributes: { ...span.attributes, 'windtunnel.pass': 'survey' } };
}
