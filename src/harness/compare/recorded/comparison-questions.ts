// The questions of `compare`: whether its results are whole, whether HEAD is correct, and whether a deterministic count rose.
// Both sides contribute questions, so a check or a count that HEAD lost stays open.

import { EXIT } from '../../../runtime/exit-code.ts';
import { type Comparison, type CountComparison, perOperation } from '../../result/documents/comparison.ts';
import type { PlannedQuestion, Question } from '../../result/parts/questions.ts';
import type { Microbenchmark, Run, ScenarioResult } from '../../result/schema.ts';
import { judgeQuestions } from '../../verdict/questions.ts';
import { type ComparedSide, isViolated, type Paired } from './choose-results.ts';
import { compareCounts, compareInstructions, describeCounter, listCounts } from './microbenchmarks.ts';
import { listSelection } from './scope.ts';
import { showVerdict } from '../../result/shown-verdict.ts';
import type { RecordedTimeRow } from '../../result/documents/recorded-rows.ts';

export const COUNT_TOPIC = 'deterministic count';
export const UNCHECKED_TOPIC = 'unchecked scenario';
export const CHECKED_TOPIC = 'checked scenario';
export const REFERENCE_TOPIC = 'reference scenario';
export const TIMED_TOPIC = 'timed benchmark';
export const FILTERED_TOPIC = 'filtered name';

const RECORD_AGAIN =
  'Run the missing scenarios or benchmarks, leave them out with --skip NAME, or select others with --filter NAME.';
const RENAME = `${RECORD_AGAIN} List renamed benchmarks in results/renamed.json.`;

/** Adds the question whether anything was compared, and the exit code. */
export function concludeComparison(figures: Omit<Comparison, 'exit'>, answers: readonly Question[]): Comparison {
  const { head, measurements, requests = [], counts, allocations } = figures;
  const hasFigures = requests.length + counts.length + allocations.length > 0 || measurements.some(isCompared);
  const asked = { topic: 'result', name: head.id, figure: 'figures in common' };
  const inCommon: Question = hasFigures
    ? { ...asked, answer: 'held' }
    : {
        ...asked,
        answer: 'not answered',
        summary: 'nothing was compared',
        ...explainNoFigures(answers),
      };
  const questions = [inCommon, ...answers];
  const { code, reasons } = judgeQuestions(questions);
  return { ...figures, questions, exit: { code, reasons } };
}

export function isCompared({ isIncomparable, base, head }: RecordedTimeRow): boolean {
  return isIncomparable !== true && base !== undefined && head !== undefined;
}

function explainNoFigures(answers: readonly Question[]): { reason: string; remedy: string } {
  const subjects = answers.filter(({ topic }) => topic !== 'result');
  const [first] = subjects;
  if (first !== undefined && subjects.every(({ topic }) => topic === FILTERED_TOPIC))
    return {
      reason: `--filter matches no name of a scenario or benchmark, such as '${first.name}'`,
      remedy: 'Give --filter a part of such a name, or leave it out.',
    };
  return { reason: 'the results have no figure in common', remedy: 'Record the same scenario or benchmarks for both sides.' };
}

/** A result that is cut short may lack a violation or a count, unless it was recorded again. */
export function askAboutResults({ runs, unreadable = [] }: ComparedSide): Question[] {
  const remedy = 'Record such a result again, or remove its folder.';
  const isWhole = ({ status, unfinished }: Run): boolean => status === 'complete' && unfinished !== true;
  const ofRuns = runs.flatMap((run, at): Question | [] => {
    const asked = { topic: 'result', name: run.id };
    if (isWhole(run)) return { ...asked, answer: 'held' };
    if (runs.slice(0, at).some((later) => isWhole(later) && repeats(later, run))) return [];
    const reason = `${run.id} ${run.unfinished === true ? 'is unfinished: it was killed, or still runs' : 'was interrupted'}`;
    return { ...asked, answer: 'not answered', reason, remedy };
  });
  return [...ofRuns, ...unreadable.map(askAboutUnreadable)];
}

export function askAboutUnreadable({ path, reason }: { readonly path: string; readonly reason: string }): Question {
  return { topic: 'result', name: path, answer: 'not answered', reason, remedy: 'Restore or remove each unreadable result.' };
}

/** Whether `run` was asked to measure all that `other` was: `micro` repeats `micro raft/`, but not the other way round. */
function repeats(run: Run, other: Run): boolean {
  const [command, ...names] = listSelection(run);
  const [otherCommand, ...otherNames] = listSelection(other);
  if (command !== otherCommand) return false;
  return names.length === 0 || (otherNames.length > 0 && otherNames.every((name) => names.includes(name)));
}

/** A user who names one result of another command, such as `micro raft/` beside `bench`, asks only about that result. */
function answerMissing(asked: PlannedQuestion, base: Run | undefined, head: ComparedSide, remedy: string): Question {
  const origin =
    base === undefined ? '' : `; BASE has it from the command '${base.command[0] ?? 'run'}', in the result ${base.id}`;
  return head.isCommit === true || base === undefined || repeats(head.runs[0], base)
    ? { ...asked, answer: 'not answered', reason: `${asked.name} is missing in HEAD${origin}`, remedy }
    : { ...asked, answer: 'outside the scope', reason: 'HEAD was recorded with another command' };
}

export function askAboutScenario({ name, base, head }: Paired<ScenarioResult>, side: ComparedSide): Question {
  const [before, after] = [base, head].map((each) => each && combineVerdicts(each));
  const isChecked = [before, after].some((each) => each !== undefined && each !== 'unchecked');
  const asked = { topic: isChecked ? CHECKED_TOPIC : 'scenario', name };
  const open = (reason: string): Question => ({ ...asked, answer: 'not answered', reason, remedy: RECORD_AGAIN });
  if (head !== undefined && after !== 'violated' && (head.status === 'failed' || head.status === 'interrupted'))
    return open(`${name} did not run to its end in HEAD: ${head.statusReason ?? head.status}`);
  if (!isChecked)
    return {
      topic: UNCHECKED_TOPIC,
      name,
      answer: 'outside the scope',
      reason: 'it checks no correctness',
    };
  if (head === undefined) return answerMissing(asked, base?.run, side, RECORD_AGAIN);
  if (after === 'valid') return { ...asked, answer: 'held' };
  const now = showVerdict(after ?? 'unchecked');
  const verdicts =
    before === undefined
      ? `is ${now}`
      : before === after
        ? `is ${now} in both results`
        : `was ${showVerdict(before)} and is ${now}`;
  const reason = [`${name}: correctness ${verdicts}`, explainVerdict(head) ?? []].flat().join(': ');
  if (after !== 'violated') return open(reason);
  return { ...asked, answer: 'failed', exitCode: EXIT.violated, summary: 'correctness violated', reason };
}

/** Returns the worse of the verdicts on the responses and on the system's own invariants. */
export function combineVerdicts(scenario: ScenarioResult): ScenarioResult['verdicts']['correct'] {
  if (isViolated(scenario)) return 'violated';
  return scenario.verdicts.nodes === 'unknown' ? 'unknown' : scenario.verdicts.correct;
}

export function explainVerdict(scenario: ScenarioResult): string | undefined {
  const decisive = scenario.checks.filter(({ verdict }) => verdict === combineVerdicts(scenario));
  return decisive.flatMap(({ reason }) => reason ?? []).join('; ') || undefined;
}

export function askAboutTimes(name: string): Question {
  return { topic: TIMED_TOPIC, name, answer: 'outside the scope', reason: 'times are only reported' };
}

export function askAboutReference(name: string): Question {
  return { topic: REFERENCE_TOPIC, name, answer: 'outside the scope', reason: 'HEAD ran no scenario of the reference system' };
}

export function askAboutFiltered(name: string): Question {
  return { topic: FILTERED_TOPIC, name, answer: 'outside the scope', reason: '--filter leaves it out' };
}

export function askAboutBenchmark({ name, base, head }: Paired<Microbenchmark>, side: ComparedSide): Question[] {
  const counts = new Set([base, head].flatMap((each) => (each === undefined ? [] : listCounts(each))));
  if (counts.size === 0) return [askAboutTimes(name)];
  return [...counts].map((count): Question => {
    const asked = { topic: COUNT_TOPIC, name: `${name} ${count}` };
    const outside = (reason: string): Question => ({ ...asked, answer: 'outside the scope', reason });
    if (head === undefined) return answerMissing(asked, base?.run, side, RENAME);
    if (base === undefined) return outside('it is new in HEAD');
    const environments = [base.run.environment, head.run.environment] as const;
    const all = [...compareCounts([base, head]), ...compareInstructions([base, head], environments)];
    const compared = all.find((each) => each.count === count);
    if (compared?.verdict === 'undecided' && new Set(environments.map(describeCounter)).size > 1)
      return outside(compared.reason ?? '');
    if (compared !== undefined) return answerCount(asked, compared);
    const lacking = listCounts(head).includes(count) ? base : head;
    const why = lacking.status === 'ok' ? count === 'instructions' && lacking.notCounted : (lacking.error ?? lacking.status);
    if (lacking === base && !why) return outside('it is new in HEAD');
    const reason = `${asked.name} was not counted in ${lacking === base ? 'BASE' : 'HEAD'}${why ? `: ${why}` : ''}`;
    return { ...asked, answer: 'not answered', reason, remedy: RECORD_AGAIN };
  });
}

function answerCount(
  asked: PlannedQuestion,
  { benchmark, count, base, head, verdict, reason, tolerance }: CountComparison,
): Question {
  if (verdict === 'undecided')
    return { ...asked, answer: 'not answered', reason: `${asked.name}: ${reason}`, remedy: RECORD_AGAIN };
  if (verdict !== 'more') return { ...asked, answer: 'held' };
  const rise = `${benchmark}: ${perOperation(base, tolerance)} ${count} per operation became ${perOperation(head, tolerance)}`;
  return { ...asked, answer: 'failed', exitCode: EXIT.regression, summary: 'regression', reason: rise };
}
