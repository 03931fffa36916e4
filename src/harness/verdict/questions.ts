// Makes the exit code and the headline of every judging command from its questions. A command lists them from its inputs, so
// missing evidence leaves a question open, and cannot make it vanish.

import { EXIT } from '../../runtime/exit-code.ts';
import { formatCount, namesInShort, plural } from '../../runtime/numbers.ts';
import { type PlannedQuestion, type Question, questionKey } from '../result/parts/questions.ts';
import { isUrlLoad } from '../result/shown-names.ts';

export interface VerdictOptions {
  /** The headline of a pass. Default 'passed'. */
  readonly passed?: string | undefined;
  /**
   * Set if the user stopped the command. An interruption of 'the measurement' may itself cause failures, so it outranks them. If
   * 'a series' of separate runs is interrupted, the failures of its finished runs stand.
   */
  readonly interrupted?: 'the measurement' | 'a series' | undefined;
}

export interface CommandVerdict {
  readonly code: number;
  readonly headline: string;
  /** The headline without the word 'undecided' that reports put before it. Metrics have it as a label. */
  readonly summary: string;
  /** A sentence for everything that prevents a pass, the most serious first. */
  readonly reasons: string[];
}

export type BlockingQuestion = Extract<Question, { readonly answer: 'failed' | 'not answered' }>;

/** The most serious first. A violation is certain even in an interrupted or unsound measurement. */
const SERIOUSNESS: readonly (number | NonNullable<VerdictOptions['interrupted']> | 'unsound')[] = [
  EXIT.violated,
  'the measurement',
  EXIT.configuration,
  'unsound',
  EXIT.thresholds,
  EXIT.regression,
  'a series',
  EXIT.error,
  EXIT.invalid,
];

interface Objection {
  readonly code: number;
  readonly rank: (typeof SERIOUSNESS)[number];
  readonly summary: string;
  readonly sentence: string;
  readonly topic?: Question['topic'];
}

const INTERRUPTION = { code: EXIT.interrupted, summary: 'interrupted', sentence: 'interrupted before the end' };
const NO_QUESTION = 'nothing was judged';

/** Returns the answers, and adds each planned question that has none as not answered. */
export function completeAnswers(
  planned: readonly PlannedQuestion[],
  answers: readonly Question[],
  explain: (open: PlannedQuestion) => { readonly reason: string; readonly remedy?: string },
): Question[] {
  const answered = new Set(answers.map(questionKey));
  const open = planned.filter((each) => !answered.has(questionKey(each)));
  return [...answers, ...open.map((each): Question => ({ ...each, answer: 'not answered', ...explain(each) }))];
}

/** Whether a question prevents a pass. */
export function isBlocking(question: Question): question is BlockingQuestion {
  return (question.answer === 'failed' || question.answer === 'not answered') && question.accepted === undefined;
}

/** Decides a command's exit code and headline. A command without any question does not pass. */
export function judgeQuestions(questions: readonly Question[], options: VerdictOptions = {}): CommandVerdict {
  const { passed = 'passed', interrupted } = options;
  const objections = questions.filter(isBlocking).map(toObjection);
  if (interrupted !== undefined) objections.push({ ...INTERRUPTION, rank: interrupted });
  else if (questions.length === 0) return toVerdict(EXIT.invalid, NO_QUESTION, [NO_QUESTION]);
  objections.sort((a, b) => SERIOUSNESS.indexOf(a.rank) - SERIOUSNESS.indexOf(b.rank));
  const [first] = objections;
  const reasons = [...new Set(objections.map(({ sentence }) => sentence).filter(Boolean))];
  const verdict = toVerdict(first?.code ?? EXIT.passed, first?.summary ?? passed, reasons);
  // The summary of an undecided threshold or check is that of an invalid run, which the labels of metrics must keep.
  const isOfValidRun = first?.topic === 'threshold' || first?.topic === 'check';
  return isOfValidRun ? { ...verdict, headline: verdict.headline.replace(/^invalid:/, 'undecided:') } : verdict;
}

/** Matches a summary that already names its answer. Stored results have such summaries too. */
const NAMES_ANSWER = /^invalid\b|\bundecided\b/;

function toVerdict(code: number, summary: string, reasons: string[]): CommandVerdict {
  const lacksWord = code === EXIT.invalid && !NAMES_ANSWER.test(summary);
  return { code, headline: lacksWord ? `undecided: ${summary}` : summary, summary, reasons };
}

function toObjection(question: BlockingQuestion): Objection {
  const sentence = describeAnswer(question);
  if (question.answer === 'failed')
    return { code: question.exitCode, rank: question.exitCode, summary: question.summary, sentence };
  const { spoilsOthers, summary = 'not everything could be judged' } = question;
  return { code: EXIT.invalid, rank: spoilsOthers === true ? 'unsound' : EXIT.invalid, summary, sentence, topic: question.topic };
}

/** Returns the reason for an answer, followed by its remedy. */
export function describeAnswer(question: BlockingQuestion): string {
  const remedy = question.answer === 'not answered' ? question.remedy : undefined;
  return remedy === undefined ? question.reason : `${question.reason.replace(/\.$/, '')}. ${remedy}`;
}

/**
 * Says how much was judged, such as 'Judged: 41 of 43 routes. Outside the scope: 1 threshold.' A thing counts as judged if one
 * of its questions failed, or if none is open. Empty without questions.
 * @param showRoute formats the name of a route that is outside the scope
 */
export function describeCoverage(questions: readonly Question[] = [], showRoute = (name: string): string => name): string {
  const parts = { Judged: [] as string[], 'Undecided, but accepted': [] as string[], 'Outside the scope': [] as string[] };
  for (const [topic, ofTopic] of Map.groupBy(questions, showTopic)) {
    const things = Map.groupBy(ofTopic, ({ name }) => name).values();
    const { judged = [], open = [], accepted = [], outside = [] } = Object.groupBy(things, classify);
    const counted = (count: number): string => plural(count, topic, topic.endsWith('s') ? topic : undefined);
    const asked = judged.length + open.length + accepted.length;
    if (asked > 0) parts.Judged.push(`${formatCount(judged.length)} of ${counted(asked)}`);
    if (accepted.length > 0) parts['Undecided, but accepted'].push(counted(accepted.length));
    const routes = topic === 'route' ? [...new Set(outside.flat().map(({ name }) => name))].map(showRoute) : [];
    const names = routes.length === 0 ? '' : ` (${namesInShort(routes)})`;
    if (outside.length > 0) parts['Outside the scope'].push(counted(outside.length) + names);
  }
  return Object.entries(parts)
    .flatMap(([label, counts]) => (counts.length === 0 ? [] : `${label}: ${counts.join(', ')}.`))
    .join(' ');
}

function showTopic({ topic, name }: Question): string {
  if (topic === 'row') return 'failure test';
  // Each --url becomes a load with a generated name, but the user knows it as a URL.
  return topic === 'load' && isUrlLoad(name.slice(name.lastIndexOf(' ') + 1)) ? 'URL' : topic;
}

function classify(ofThing: readonly Question[]): 'judged' | 'open' | 'accepted' | 'outside' {
  const has = (answer: Question['answer']): boolean => ofThing.some((each) => each.answer === answer);
  const blocking = ofThing.filter(isBlocking);
  // An error, such as a system that cannot start, fails the command without judging anything.
  if (blocking.some((each) => each.answer === 'failed' && each.exitCode !== EXIT.error)) return 'judged';
  if (blocking.length > 0) return 'open';
  if (has('not answered')) return 'accepted';
  return has('held') || has('failed') ? 'judged' : 'outside';
}
