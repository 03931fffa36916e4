// Gives the verdict of a gate its headline.

import type { Question } from '../../../result/parts/questions.ts';
import { answerGate, judgeGateAnswers, type MeasuredGate } from '../../../verdict/gate-questions.ts';
import type { CommandVerdict } from '../../../verdict/questions.ts';
import { passedText, regressionWords } from './gate-format.ts';

/** Returns the recorded questions. Results of earlier releases have none, so theirs are derived now. */
export function gateQuestions(gate: MeasuredGate): readonly Question[] {
  return gate.questions ?? answerGate(gate, regressionWords(gate));
}

export function judgeGate(gate: MeasuredGate): CommandVerdict {
  return judgeGateAnswers(gate, gateQuestions(gate), passedText(gate));
}
