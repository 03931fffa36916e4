// Surveys the routes of one run, and decides when there have been enough rounds.

import type { Clock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { MIN_REQUESTS } from '../observe/calls/attribution.ts';
import type { SurveyResult } from '../result/parts/survey.ts';
import { recordSurvey } from './survey-record.ts';
import type { Survey } from './survey.ts';

export interface SurveyRoutesOptions {
  readonly clock: Clock;
  /** Called before each round. */
  readonly onProgress: (text: string) => void;
}

export interface SurveyOutcome {
  readonly record: SurveyResult;
  readonly notes: readonly string[];
}

/** Never rejects. If the survey fails, every route is open. */
export async function surveyRoutes(survey: Survey, { clock, onProgress }: SurveyRoutesOptions): Promise<SurveyOutcome> {
  const startMs = clock.now();
  let problem: string | undefined;
  try {
    onProgress('surveying the routes: warm-up');
    await survey.warmUp();
    for (let round = 1; round <= MIN_REQUESTS; round++) {
      onProgress(`surveying the routes: round ${round}`);
      await survey.playRound();
    }
  } catch (error) {
    problem = `the survey did not finish: ${errorMessage(error)}`;
  }
  const record = recordSurvey(await survey.read(), { durationMs: clock.now() - startMs, problem });
  return { record, notes: problem === undefined ? [] : [problem] };
}
