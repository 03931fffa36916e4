// Describes in a few words how a run ended.

import { EXIT } from '../../../../runtime/exit-code.ts';
import type { Question } from '../../../result/parts/questions.ts';
import type { Run } from '../../../result/schema.ts';
import { summariseExitCode } from '../../../verdict/summaries.ts';
import { judgeAnswers } from '../../../verdict/run-questions.ts';

export interface Outcome {
  readonly passed: boolean;
  readonly words: string;
  /** Reasons for the exit code. A reason names its scenario only if the run has several scenarios. */
  readonly reasons: readonly string[];
}

/**
 * Returns the outcome that the run has recorded.
 * @param shownElsewhere a kind of reason to leave out
 */
export function outcomeOf(run: Run, shownElsewhere?: 'threshold' | 'invalid'): Outcome {
  const { exit, questions } = run;
  const passed = exit.code === EXIT.passed;
  if (questions === undefined) return { passed, words: summariseExitCode(exit.code), reasons: exit.reasons };
  // The reason of an open threshold would otherwise seem to explain the failure of another.
  const hasOpenThreshold = questions.some(
    (each) => each.topic === 'threshold' && each.answer === 'not answered' && each.reason !== '',
  );
  const isOmitted = ({ topic, figure, answer }: Question): boolean =>
    shownElsewhere === 'threshold'
      ? topic === 'threshold' && answer === 'failed' && !hasOpenThreshold
      : shownElsewhere === 'invalid' && figure === 'validity';
  const { code, headline } = judgeAnswers(run, questions);
  const { reasons } = judgeAnswers(
    run,
    questions.map((each) => (isOmitted(each) ? { ...each, reason: '' } : each)),
  );
  return { passed, words: code === exit.code ? headline : summariseExitCode(exit.code), reasons };
}
