// Chooses the attempt at a survey that counts. A survey that failed with profilers is repeated without them, and one that failed at
// the overlay of the project is repeated on a copy.

import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { printNoteOnce } from '../../../runtime/printed-notes.ts';
import type { SurveyResult } from '../../result/parts/survey.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { toErrorCode } from '../../result/survey-failures.ts';
import { LaunchError } from '../../systems/running-system.ts';
import { blameForDeaths, judgeSurveyPass } from '../pass-failures.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import { describeMissingUrls, describeTotalFailure, NOT_FOUND } from '../survey-notes.ts';
import { type Attempt, retryWithoutProfilers } from './retry-without-profilers.ts';
import { OutsideNeededError } from '../outside/confine.ts';

type SurveyOptions = RunScenarioOptions & { readonly onSurvey: (survey: SurveyResult) => void };

interface Surveyed {
  readonly result: ScenarioResult;
}

/** Lists the failures that cause a retry. Equal failures of two attempts have equal texts. */
function listRetryCauses({ outcome, deaths }: Attempt<Surveyed>): string[] {
  const ended = deaths.map(({ member }) => `${member} ended by itself`);
  if (outcome.status === 'rejected') return [...ended, 'the survey could not begin'];
  const { result } = outcome.value;
  const { failures, problem = result.survey?.problem, loadFailures } = judgeSurveyPass(result);
  const failing =
    result.survey?.routes.filter(({ sent, failed, outside }) => sent > 0 && failed === sent && outside === undefined) ?? [];
  return [
    ...ended,
    ...failing.map(({ name }) => `${name} always failed`),
    ...(problem !== undefined || failures.length > 0 ? ['the survey failed'] : []),
    ...(result.configuration['passes'] === 'survey' && loadFailures.length > 0 ? ['the short load failed'] : []),
  ];
}

/** Whether every failure has the status 404. That is a mistake in a URL or missing data, which no profiler causes. */
function lacksOnlyRoutes({ outcome, deaths }: Attempt<Surveyed>): boolean {
  if (outcome.status === 'rejected' || deaths.length > 0) return false;
  const { result } = outcome.value;
  const { failures, problem = result.survey?.problem } = judgeSurveyPass(result);
  const codes = new Set([
    ...(result.survey?.routes ?? []).filter(({ failed }) => failed > 0).map(({ failure }) => toErrorCode(failure)),
    ...(result.failures ?? []).map(({ code }) => code),
  ]);
  return problem === undefined && failures.length === 0 && codes.size === 1 && codes.has(NOT_FOUND);
}

/**
 * Resolves with the attempt that counts. The guard gets the deaths of all attempts. Rejects like `survey`.
 * @param name the scenario's name
 */
export async function surveyWithRetry<Outcome extends Surveyed>(
  name: string,
  options: SurveyOptions,
  survey: (options: SurveyOptions) => Promise<Outcome>,
): Promise<Outcome> {
  const { profilerGuard: guard, signal, onNote = printNoteOnce } = options;
  if (guard === undefined) return survey(options);
  const folder = join(options.folder, name);
  const firstFolder = `${folder}.with-profilers`;
  const fresh = { ...options, startedSystem: undefined };
  const { first, second } = await retryWithoutProfilers({
    run(onStart) {
      if (options.startedSystem !== undefined) onStart(options.startedSystem);
      return survey({ ...options, onStart });
    },
    check({ outcome, deaths }) {
      if (outcome.status === 'rejected' && outcome.reason instanceof OutsideNeededError) throw outcome.reason;
      guard.deaths.push(...deaths);
      guard.throwIfHidden();
    },
    findCause: (attempt) =>
      attempt.obstacle !== undefined || lacksOnlyRoutes(attempt) ? undefined : listRetryCauses(attempt)[0],
    async beforeRetry(cause, attempt) {
      noteMistake(attempt, true, options);
      onNote(`${cause}, so the survey is repeated without profilers`);
      await rename(folder, firstFolder);
      guard.refusal = `with profilers, ${cause}, so the survey was repeated without them. Set WINDTUNNEL_PROFILES=off to skip the first attempt`;
    },
    runWithoutProfilers: (onStart) => survey({ ...fresh, onSurvey: () => {}, onStart }),
    signal,
  });
  const causes = listRetryCauses(first);
  if (second === undefined) {
    if (causes.length === 0 || signal.aborted) return unwrap(first);
    if (first.obstacle?.yieldsToCopy === true) {
      guard.deaths.splice(guard.deaths.length - first.deaths.length);
      await discardFolder(folder);
      return surveyWithRetry(name, fresh, survey);
    }
    noteMistake(first, false, options);
    return unwrap(first);
  }
  if (signal.aborted || isDeepStrictEqual(new Set(causes), new Set(listRetryCauses(second)))) {
    // The profilers made no difference, and only the first attempt has profiles.
    guard.refusal = undefined;
    await discardFolder(folder);
    await rename(firstFolder, folder);
    return unwrap(first);
  }
  const outcome = unwrap({ ...second, deaths: guard.deaths });
  if (outcome.result.survey !== undefined) options.onSurvey(outcome.result.survey);
  return outcome;
}

/** Further starts of the system may take minutes, so a mistake such as a missing login is reported before them. */
function noteMistake({ outcome }: Attempt<Surveyed>, isRepeated: boolean, { onNote = printNoteOnce }: SurveyOptions): void {
  if (outcome.status === 'rejected') return;
  const { result } = outcome.value;
  const startsAgain = isRepeated || result.configuration['passes'] === 'both';
  const note = describeTotalFailure(result) ?? describeMissingUrls(result);
  if (startsAgain && note !== undefined) onNote(note);
}

/** An error, such as that of `setup`, may only be the consequence of a death, so it names the deaths too. */
function unwrap<Outcome>({ outcome, deaths }: Attempt<Outcome>): Outcome {
  if (outcome.status === 'fulfilled') return outcome.value;
  const error: unknown = outcome.reason;
  if (deaths.length === 0) throw error;
  const ended = blameForDeaths('survey', deaths).map(({ reason }) => reason);
  throw new LaunchError([...new Set(ended), errorMessage(error)].join('; '), { cause: error });
}
