// Describes in a few words how a run ended.

import { EXIT } from '../../../../runtime/exit-code.ts';
import type { Question } from '../../../result/parts/questions.ts';
import type { Run } from '../../../result/schema.ts';
import { describeAnswer, isBlocking } from '../../../verdict/questions.ts';
import { answerRun } from './exit.ts';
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
  const { exit, questions = answerRun(run, [], true) } = run;
  // The reason of an open threshold would otherwise seem to explain the failure of another.
  const hasOpenThreshold = run.questions?.some(
    (each) => each.topic === 'threshold' && each.answer === 'not answered' && each.reason !== '',
  );
  const isOmitted = ({ topic, figure, answer }: Question): boolean =>
    shownElsewhere === 'threshold'
      ? topic === 'threshold' && answer === 'failed' && hasOpenThreshold !== true
      : shownElsewhere === 'invalid' && figure === 'validity';
  const { code, headline } = judgeAnswers(run, questions);
  const reasons =
    run.questions === undefined
      ? readRecordedReasons(run, questions.filter(isOmitted))
      : judgeAnswers(
          run,
          questions.map((each) => (isOmitted(each) ? { ...each, reason: '' } : each)),
        ).reasons;
  return { passed: exit.code === EXIT.passed, words: code === exit.code ? headline : summariseExitCode(exit.code), reasons };
}

/** Without recorded questions, the sentences of `exit` are the reasons. Each of them names its scenario. */
function readRecordedReasons({ exit, scenarios: [only, ...others] }: Run, omitted: readonly Question[]): string[] {
  const sentences = new Set(omitted.filter(isBlocking).map(describeAnswer));
  const prefix = only === undefined || others.length > 0 ? '' : `${only.name}: `;
  return exit.reasons
    .filter((reason) => !sentences.has(reason))
    .map((reason) => (reason.startsWith(prefix) ? reason.slice(prefix.length) : reason));
}
