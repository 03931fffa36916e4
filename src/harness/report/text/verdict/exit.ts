// Gives the verdict of a run the sentences for its reasons.

import type { PlannedQuestion, Question } from '../../../result/parts/questions.ts';
import type { Run } from '../../../result/schema.ts';
import { answerRunQuestions, judgeAnswers, type RunParts } from '../../../verdict/run-questions.ts';
import { describeReason } from './reason-sentences.ts';

/** Returns the exit code of a run and all reasons, the most serious first. Each reason names its scenario. */
export function exitOf(run: RunParts, planned: readonly PlannedQuestion[] = []): Run['exit'] {
  const { code, reasons } = judgeAnswers(run, answerRun(run, planned, true));
  return { code, reasons };
}

export function answerRun(
  run: RunParts,
  planned: readonly PlannedQuestion[],
  namesScenarios: boolean = run.scenarios.length > 1,
): Question[] {
  return answerRunQuestions(run, planned, namesScenarios, describeReason);
}
