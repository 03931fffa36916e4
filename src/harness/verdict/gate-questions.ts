// Answers the questions of a gate from what it has measured.

import { EXIT } from '../../runtime/exit-code.ts';
import { formatCount, formatShare, plural } from '../../runtime/numbers.ts';
import { perOperation } from '../result/documents/comparison.ts';
import type { Gate } from '../result/documents/gate.ts';
import { type GateRow, isMeasured, markLowerBound, type MeasuredRow, shownValues } from '../result/documents/rows.ts';
import { formatCost } from '../result/parts/costs.ts';
import { nameQuestion, type PlannedQuestion, type Question } from '../result/parts/questions.ts';
import { type CommandVerdict, completeAnswers, judgeQuestions } from './questions.ts';

export type MeasuredGate = Omit<Gate, 'exit' | 'questions'>;

export interface GatePlan {
  /** The questions that the inputs raise. */
  readonly planned?: readonly PlannedQuestion[];
  /** Answers that belong to no row, such as those on links. */
  readonly answers?: readonly Question[];
  readonly strict?: boolean;
  /** Whether BASE has benchmarks, and none of them has a counterpart in HEAD. */
  readonly isUnpaired?: boolean;
}

export const COUNT_TOPIC = 'count';

const ERROR = { answer: 'failed', exitCode: EXIT.error, summary: 'failed' } as const;
const NOTHING_COMPARED = 'nothing was compared';

/** @param summary the headline of a gate with a regression */
export function answerGate(
  gate: MeasuredGate,
  summary: string,
  { planned = [], answers = [], strict, isUnpaired }: GatePlan = {},
): Question[] {
  const all = [
    ...askAboutPackages(gate),
    ...gate.subjects.map((subject) => answerSubject(subject, strict, summary)),
    ...answers,
    ...answerCounts(gate, summary),
    ...answerBrokenFiles(gate),
    ...(answers.some(({ topic }) => topic === COUNT_TOPIC) ? [] : askForAnyBenchmark(gate, isUnpaired)),
    ...listOutsideScope(gate),
  ];
  return completeAnswers(planned, all, (open) => ({
    reason: `${nameQuestion(open)} was not measured`,
    remedy: 'Run the gate again.',
  }));
}

/** @param passed the headline of a pass */
export function judgeGateAnswers({ status, questions }: Omit<Gate, 'exit'>, passed?: string): CommandVerdict {
  return judgeQuestions(questions, { passed, interrupted: status === 'interrupted' ? 'the measurement' : undefined });
}

/** Returns the question that a row or a metric answers. */
export function askAbout({ id, question }: Pick<GateRow, 'id' | 'question'>): PlannedQuestion {
  return question ?? { topic: 'benchmark', name: id };
}

/** @param summary the headline of a gate with a regression */
export function answerSubject(subject: GateRow, strict = false, summary = 'slower'): Question {
  const asked = askAbout(subject);
  if (subject.type === 'skipped') return { ...asked, answer: 'held' };
  const { id, verdict, reason, violated, harmless, notRequired } = subject;
  if (isMeasured(subject) && (verdict === 'slower' || verdict === 'accepted')) {
    const accepted = subject.acceptance && { accepted: subject.acceptance.reason };
    return { ...asked, answer: 'failed', exitCode: EXIT.regression, summary, reason: worseText(subject), ...accepted };
  }
  if (verdict === 'failed')
    return { ...asked, ...ERROR, ...(violated && { exitCode: EXIT.violated }), reason: `${id} failed ${reason ?? ''}` };
  if (verdict !== 'undecided' || (harmless === true && !strict)) return { ...asked, answer: 'held' };
  if (notRequired === true && !strict) return { ...asked, answer: 'outside the scope', reason: reason ?? '' };
  return {
    ...asked,
    answer: 'not answered',
    summary: 'undecided: something may have got slower',
    reason: `${id} is undecided${reason === undefined ? '' : `: ${reason}`}`,
    ...(subject.remedy !== undefined && { remedy: subject.remedy }),
  };
}

/** Describes a regression: 'orders/total is slower: x2.10', 'orders/total allocated: x3.00'. */
export function worseText(row: MeasuredRow): string {
  const { id, measure } = row;
  const { base = 0, head = 0, ratio = NaN } = shownValues(row);
  switch (row.type) {
    case 'count':
      return `${id}: ${formatCount(base)} became ${formatCount(head)}, and the limit is ${formatCount(row.counted.limit)}`;
    case 'plan':
      return `${id}: ${plural(head, 'query has', 'queries have')} lost the ${row.plan.lost}`;
    case 'cost':
      return `${id}: ${formatCost(base, row.unit)} became ${markLowerBound(row, 'head', formatCost(head, row.unit))}`;
    case 'growth':
    case 'limit':
      return `${id}: ${row.reason}`;
    case 'sized':
      return `${id} at the size ${formatCount(row.sizes[1])}: x${ratio.toFixed(2)}`;
    case 'instructions':
      return `${id} takes more instructions: x${ratio.toFixed(3)}`;
    case 'timed':
    case 'requests':
      if (measure === 'failures') return `${id}: ${formatShare(base / 100)} became ${formatShare(head / 100)}`;
      return `${id}${measure === 'time' ? ' is slower' : ''}: x${ratio.toFixed(2)}`;
  }
}

function answerCounts({ counts }: MeasuredGate, summary: string): Question[] {
  return counts.map(({ benchmark, count, base, head, verdict, tolerance, accepted }) => {
    const asked = { topic: COUNT_TOPIC, name: `${benchmark} ${count}` };
    if (verdict !== 'more') return { ...asked, answer: 'held' };
    const reason = `${benchmark}: ${perOperation(base, tolerance)} ${count} per operation became ${perOperation(head, tolerance)}`;
    return {
      ...asked,
      answer: 'failed',
      exitCode: EXIT.regression,
      summary,
      reason,
      ...(accepted !== undefined && { accepted }),
    };
  });
}

function askAboutPackages({ unhonoured = [] }: MeasuredGate): Question[] {
  return [...Map.groupBy(unhonoured, (each) => each.reason)].map(([reason, files]) => {
    const name = files.map(({ file }) => file).join(', ');
    return {
      topic: 'manifest',
      name,
      answer: 'not answered',
      summary: 'undecided: both commits may have run the same packages',
      reason: `the commits differ in ${name}, but ${reason}`,
      remedy: "Install or build each commit's packages with --prepare, or pass --prepare true if they play no part.",
    };
  });
}

function answerBrokenFiles({ broken, subjects }: MeasuredGate): Question[] {
  const ofHead = new Set(broken.flatMap(({ side, file }) => (side === 'head' ? [file] : [])));
  return broken.flatMap(({ side, file, error, unchanged }): Question[] => {
    const asked = { topic: 'file', name: file };
    if (side === 'head') return [{ ...asked, ...ERROR, reason: `not measured: ${error}` }];
    if (ofHead.has(file)) return [];
    if (unchanged !== true) return [{ ...asked, answer: 'outside the scope', reason: 'HEAD has repaired it' }];
    const reason = `not compared, because BASE cannot run it: ${error}`;
    const remedy = 'If this change repairs it, list that file as "unanswered" in results/accepted.json.';
    return [{ ...asked, answer: 'not answered', ...(subjects.length === 0 && { summary: NOTHING_COMPARED }), reason, remedy }];
  });
}

function askForAnyBenchmark(gate: MeasuredGate, isUnpaired = false): Question[] {
  const { status, subjects, added, broken, shard, scenarios } = gate;
  const asked = { topic: 'suite', name: 'benchmarks' };
  if (status === 'interrupted' || subjects.length + gate.counts.length > 0) return [];
  if (added.length + broken.length === 0 && (shard ?? scenarios) === undefined)
    return [{ ...asked, ...ERROR, reason: 'HEAD has no benchmark any more' }];
  if (isUnpaired && !broken.some(({ side, unchanged }) => side === 'head' || unchanged)) {
    const reason = `${NOTHING_COMPARED}, because no benchmark runs in both commits: list renamed ones in results/renamed.json`;
    return [{ ...asked, answer: 'not answered', summary: NOTHING_COMPARED, reason }];
  }
  return shard === undefined || scenarios !== undefined
    ? []
    : [{ ...asked, answer: 'outside the scope', reason: 'other shards have them' }];
}

function listOutsideScope({ added, removed, skipped = [], untimed = [] }: MeasuredGate): Question[] {
  const answer = 'outside the scope';
  return [
    ...added.map((name): Question => ({ topic: 'benchmark', name, answer, reason: 'only HEAD has it' })),
    ...removed.map((name): Question => ({ topic: 'benchmark', name, answer, reason: 'only BASE has it' })),
    ...untimed.map((name): Question => ({ topic: 'benchmark', name, answer, reason: 'not timed because of --timed' })),
    ...skipped.map(({ file, reason }): Question => ({ topic: 'file', name: file, answer, reason })),
  ];
}
