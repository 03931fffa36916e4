// Applies a team's lists and flags to what a gate has measured, at the end and while rounds go on.

import { EXIT } from '../../runtime/exit-code.ts';
import type { Gate } from '../result/documents/gate.ts';
import { type Acceptance, type GateRow, isJudged } from '../result/documents/rows.ts';
import { nameQuestion, type Question, questionKey } from '../result/parts/questions.ts';
import { isBlocking } from '../verdict/questions.ts';
import { accept, type AcceptedGap } from './lists/accepted.ts';
import { ignoreSmallChanges } from './lists/min-change.ts';
import { matchesThreshold } from './lists/thresholds.ts';
import { documentWithoutSecrets } from '../result/storage/secrets.ts';
import { findUnmatched, type ListsInUse } from './lists/unmatched.ts';
import {
  answerGate,
  answerSubject,
  askAbout,
  type GatePlan,
  type MeasuredGate,
  judgeGateAnswers,
} from '../verdict/gate-questions.ts';
import { regressionWords } from '../report/text/gate/gate-format.ts';

export interface GateRules {
  readonly acceptances?: readonly Acceptance[];
  readonly gaps?: readonly AcceptedGap[];
  readonly minChange?: number | undefined;
  readonly strict?: boolean;
}

/** Hides the secrets in a gate's result, and adds the questions and the exit code. */
export function concludeGate(
  result: MeasuredGate,
  plan: GatePlan & Omit<ListsInUse, 'gaps'> & Pick<GateRules, 'gaps'> = {},
): Gate {
  const { measured, answers } = documentWithoutSecrets({ measured: result, answers: plan.answers ?? [] }, ['command']);
  const questions = acceptGaps(
    answerGate(measured, regressionWords(measured), { ...plan, answers }),
    measured.subjects,
    plan.gaps,
  );
  const gate = withExit({ ...measured, questions });
  const unmatched = findUnmatched(gate, plan);
  return unmatched.length === 0 ? gate : { ...gate, unmatched };
}

/** Fails a gate that has passed, because one of its files was not written. Any other exit code stays. */
export function withSaveFailure(gate: Gate): Gate {
  const reason = 'the result or a report could not be written';
  const failure: Question = { topic: 'file', name: 'result', answer: 'failed', exitCode: EXIT.error, summary: 'failed', reason };
  return gate.exit.code === EXIT.passed ? withExit({ ...gate, questions: [...gate.questions, failure] }) : gate;
}

function withExit(gate: Omit<Gate, 'exit'>): Gate {
  const { code, reasons } = judgeGateAnswers(gate);
  return { ...gate, exit: { code, reasons } };
}

/** Returns the ids of the figures that keep the gate from passing. Empty if it fails anyway, because rounds cannot change that. */
export function findOpenFigures(judged: readonly GateRow[], rules: GateRules): string[] {
  if (hasFailed(judged, rules)) return [];
  const open = new Set(findBlocking(judged, rules).map(questionKey));
  return judged.flatMap((each) => (open.has(questionKey(askAbout(each))) ? each.id : []));
}

export function hasFailed(judged: readonly GateRow[], rules: GateRules): boolean {
  return findBlocking(judged, rules).some(({ answer }) => answer === 'failed');
}

/** Whether a row fails the gate because it got worse, and not because it could not be measured. */
export function hasRegression(judged: readonly GateRow[], rules: GateRules): boolean {
  return hasFailed(
    judged.filter(({ verdict }) => verdict === 'slower'),
    rules,
  );
}

function findBlocking(judged: readonly GateRow[], { acceptances = [], gaps, minChange, strict }: GateRules): Question[] {
  const { subjects } = ignoreSmallChanges({ subjects: judged.map((each) => accept(each, acceptances)), counts: [] }, minChange);
  const answers = subjects.map((each) => answerSubject(each, strict));
  return acceptGaps(answers, subjects, gaps).filter(isBlocking);
}

/** An entry excuses a lack of evidence. It does not excuse a figure whose rounds point to a regression. */
function acceptGaps(questions: readonly Question[], subjects: readonly GateRow[], gaps: GateRules['gaps'] = []): Question[] {
  const rows = new Map(subjects.filter(isJudged).map((each) => [questionKey(askAbout(each)), each]));
  return questions.map((question) => {
    const { figure: _, answer, ...thing } = question;
    const row = rows.get(questionKey(question));
    if (answer !== 'not answered' || row?.suspected === true) return question;
    const ids = [thing, question, ...(row === undefined || row.id === nameQuestion(question) ? [] : [row.id])];
    const gap = gaps.find((entry) => ids.some((id) => matchesThreshold(id, entry)));
    return gap === undefined ? question : { ...question, accepted: gap.reason };
  });
}
