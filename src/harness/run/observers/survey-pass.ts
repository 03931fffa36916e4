// Gives the timed pass the calls that the survey has read on a system of its own.

import { join } from 'node:path';
import { findCrowding } from '../../observe/findings/usage.ts';
import type { ReceivedSpan } from '../../observe/traces/received-span.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { blamesSystem } from '../../verdict/blame.ts';
import { reasonsFor } from '../../verdict/decide.ts';
import { judgeSurveyPass } from '../pass-failures.ts';
import type { SurveyPass } from '../run-options.ts';
import { isOverloadAvoided } from '../survey-notes.ts';
import type { Observer } from './observer.ts';

/** The folder beside run.json that has the files of the survey's system. */
export const SURVEY_FOLDER = 'survey';

export function observeSurveyPass(pass: SurveyPass): Observer {
  const { result, calls } = pass;
  const notes = [...(result.notes ?? [])];
  return {
    finish: () => ({
      evidence: {
        surveyed: result,
        // The calls happened in another system, so no trace of the timed pass has any of them.
        calls: calls && { ...calls, completeTrace: () => [], passSpans: () => calls.passSpans().map(markAsSurvey) },
      },
      describe(timed) {
        if (!reasonsFor(timed).some(blamesSystem) && !isOverloadAvoided(result, timed))
          notes.push(...judgeSurveyPass(result).loadFailures);
        if (result.failedTeardown !== undefined && result.outside === undefined && timed.failedTeardown === undefined)
          notes.push(`in the survey, ${result.failedTeardown}`);
        return describeSurveyPass(pass);
      },
      notes,
    }),
  };
}

/** Returns the survey's parts of the scenario's result. */
export function describeSurveyPass({
  result,
}: SurveyPass): Pick<ScenarioResult, 'calls' | 'ledger' | 'survey' | 'passFailures' | 'outside'> {
  const { name, calls, ledger, survey = { durationMs: 0, rounds: 0, routes: [] }, durationMs, requests, totals } = result;
  const { problem, failures } = judgeSurveyPass(result);
  const othersShare = findCrowding(result);
  const ownSystem = {
    loadMs: durationMs,
    requests: requests?.[0]?.count ?? totals.started,
    folder: join(SURVEY_FOLDER, name),
    ...(othersShare !== undefined && { othersShare }),
    ...(problem !== undefined && { problem }),
  };
  return {
    ...(calls && { calls }),
    ...(result.outside && { outside: result.outside }),
    ...(ledger && { ledger: { ...ledger, pass: 'survey' } }),
    survey: { ...survey, ownSystem },
    ...(failures.length > 0 && { passFailures: [...failures] }),
  };
}

function markAsSurvey(span: ReceivedSpan): ReceivedSpan {
  const name = span.parentSpanId === undefined ? `${span.name} (survey)` : span.name;
  return { ...span, name, attributes: { ...span.attributes, 'windtunnel.pass': 'survey' } };
}
