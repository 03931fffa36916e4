// The questions of a whole run with their answers, and the exit code that follows from them.

import { EXIT } from '../../../../runtime/exit-code.ts';
import type { PlannedQuestion, Question } from '../../../result/parts/questions.ts';
import type { Microbenchmark, ObserverCost, Run } from '../../../result/schema.ts';
import { type CommandVerdict, completeAnswers, isBlocking, judgeQuestions } from '../../../verdict/questions.ts';
import { answerScenario } from './scenario-answers.ts';
import { summariseExitCode } from './summaries.ts';

type RunParts = Pick<Run, 'status' | 'microbenchmarks' | 'scenarios' | 'observerCost'>;

const BREAKDOWN = { answer: 'failed', exitCode: EXIT.error, summary: summariseExitCode(EXIT.error) } as const;

/** Returns the exit code of a run and all reasons, the most serious first. Each reason names its scenario. */
export function exitOf(run: RunParts, planned: readonly PlannedQuestion[] = []): Run['exit'] {
  const { code, reasons } = judgeAnswers(run, answerRun(run, planned, true));
  return { code, reasons };
}

export function judgeAnswers(run: RunParts, questions: readonly Question[]): CommandVerdict {
  return judgeQuestions(questions, { interrupted: wasInterrupted(run) ? 'the measurement' : undefined });
}

/** Answers the planned questions, and those that the results add. */
export function answerRun(
  run: RunParts,
  planned: readonly PlannedQuestion[],
  namesScenarios: boolean = run.scenarios.length > 1,
): Question[] {
  const { scenarios, microbenchmarks, observerCost } = run;
  const answers = [
    ...scenarios.flatMap((scenario) =>
      answerScenario(scenario, scenarios).map((each) =>
        namesScenarios && 'reason' in each && each.reason !== '' ? { ...each, reason: `${scenario.name}: ${each.reason}` } : each,
      ),
    ),
    ...microbenchmarks.map(answerMicrobenchmark),
    ...(observerCost === undefined ? [] : [answerObserverCost(observerCost)]),
  ];
  if (answers.length === 0 && !wasInterrupted(run))
    answers.push({ topic: 'run', name: 'the run', ...BREAKDOWN, reason: 'nothing was measured' });
  const isExplained = wasInterrupted(run) || answers.some(isBlocking);
  return completeAnswers(planned, answers, ({ topic, name, figure = topic }) =>
    isExplained ? { reason: '' } : { reason: `${name}: the ${figure} was not judged`, remedy: 'Let the load run for longer.' },
  );
}

/** Makes a run that passed fail, because one of its files was not written. */
export function withUnsavedFile(run: Run, reason: string): Run {
  const questions = [...(run.questions ?? []), { topic: 'file', name: 'the result', ...BREAKDOWN, reason }];
  const { code, reasons } = judgeAnswers(run, questions);
  return { ...run, questions, exit: { code, reasons } };
}

function wasInterrupted({ status, scenarios }: RunParts): boolean {
  return status === 'interrupted' || scenarios.some((scenario) => scenario.status === 'interrupted');
}

function answerMicrobenchmark({ id, status, error = 'no reason given' }: Microbenchmark): Question {
  const asked = { topic: 'microbenchmark', name: id };
  return status === 'failed'
    ? { ...asked, ...BREAKDOWN, reason: `microbenchmark ${id} failed: ${error}` }
    : { ...asked, answer: 'held' };
}

function answerObserverCost({ rounds, observers, invalidRuns }: ObserverCost): Question {
  const asked = { topic: 'measurement', name: 'observer cost' };
  if (invalidRuns === 0) return { ...asked, answer: 'held' };
  const reason = `observer cost: ${invalidRuns} of ${rounds * observers.length} runs had failures, lost spans or did not pass the check of correctness`;
  return { ...asked, answer: 'not answered', summary: summariseExitCode(EXIT.invalid), reason, spoilsOthers: true };
}
