// Describes the subjects of a gate as changes.

import { formatCount, formatShare } from '../../../../runtime/numbers.ts';
import { type Acceptance, type Gate, type GateSubject, markLowerBound, shownValues } from '../../../result/documents/gate.ts';
import { experimentOf, isRequestFigure, splitId } from '../../../result/routes/parse-names.ts';
import { showFigure, showUrlNumber } from '../../../result/shown-names.ts';
import { formatCost } from '../../../result/parts/costs.ts';
import { questionKey } from '../../../result/parts/questions.ts';
import { type BlockingQuestion, describeAnswer, isBlocking } from '../../../verdict/questions.ts';
import { type Change, changeText } from '../comparison/change.ts';
import { quantityText } from '../comparison/comparison-format.ts';
import { intervalText, remarkText, shownRounds, wordText } from './gate-format.ts';
import { gateQuestions } from './gate-questions.ts';
import { idWithPath, findRouteFigure } from '../../../result/routes/gate-names.ts';
import { askAbout, COUNT_TOPIC } from '../../../verdict/gate-questions.ts';

export interface GateChange extends Change {
  readonly subject: GateSubject;
  /** The row's question, if it keeps the gate from passing. */
  readonly blocking: BlockingQuestion | undefined;
}

const DIRECTIONS = {
  slower: 'worse',
  failed: 'failed',
  accepted: 'accepted',
  faster: 'better',
  undecided: 'open',
  same: 'none',
} as const;

/** Whether a reviewer can ignore this benchmark or scenario: it is unchanged, or undecided but not much slower. */
export function isQuiet({ verdict, harmless, counted }: GateSubject): boolean {
  return (verdict === 'same' && counted === undefined) || (verdict === 'undecided' && harmless === true);
}

export function gateChanges(gate: Gate): GateChange[] {
  const subjects = gate.subjects.filter(({ unaffected }) => unaffected !== true);
  const nameSubject = makeNamer(subjects, gate.scenarios);
  const hasRegression = subjects.some(({ verdict }) => verdict === 'slower');
  const objections = new Map(
    gateQuestions(gate)
      .filter(isBlocking)
      .map((each) => [questionKey(each), each]),
  );
  return subjects.map((subject): GateChange => {
    const { verdict, counted, measure, first, rerun, acceptance, causes, overtaken, notRequired } = subject;
    const { cost, brokenLimit } = subject;
    const limit = counted ? Math.floor(counted.limit) : cost?.limit;
    const { base, head, ratio } = shownValues(subject);
    const rounds = `${first.rounds.length}${rerun === undefined ? '' : `+${rerun.rounds.length}`}`;
    const blocking = objections.get(questionKey(askAbout(subject)));
    // A second benchmark that is probably worse is news, although the gate has stopped before its verdict.
    const isOvertaken = overtaken === true && (subject.kind === 'scenario' || subject.suspected !== true);
    const isBesideThePoint = verdict === 'undecided' && (blocking === undefined || (hasRegression && subject.suspected !== true));
    return {
      subject,
      blocking,
      ...nameSubject(subject),
      quantity: measure === 'failures' ? measure : counted?.quantity,
      isCost: cost !== undefined,
      base: { value: base, text: brokenLimit?.base ?? markLowerBound(subject, 'base', valueText(subject, base)) },
      head: { value: head, text: brokenLimit?.head ?? markLowerBound(subject, 'head', valueText(subject, head)) },
      ratio,
      direction: counted !== undefined && verdict === 'same' ? 'small' : DIRECTIONS[verdict],
      word: wordText(subject),
      isTotal:
        subject.kind === 'scenario' &&
        !isRequestFigure(subject.id) &&
        (counted ?? cost ?? brokenLimit ?? subject.plan ?? subject.withData ?? subject.singleRequests) === undefined,
      statistics:
        (counted ?? cost)
          ? { limit: valueText(subject, limit) }
          : (brokenLimit ?? subject.plan ?? subject.withData ?? subject.singleRequests) !== undefined
            ? {}
            : { interval: measure === 'failures' || notRequired === true ? '–' : intervalText(shownRounds(subject)), rounds },
      causes,
      note: [acceptance && acceptanceText(acceptance), remarkText(subject)].filter(Boolean).join('; ') || undefined,
      isFolded: (isQuiet(subject) && blocking === undefined) || isOvertaken || isBesideThePoint,
    };
  });
}

/** Limit on the reasons with the same remedy. */
const MAX_ALIKE = 3;

/** Returns the reasons for the exit code that no row shows. */
export function reasonsBeyondRows(gate: Gate): string[] {
  const rows = new Set(gate.subjects.map(askAbout).map(questionKey));
  const others = gateQuestions(gate).filter((each) => each.topic !== COUNT_TOPIC && !rows.has(questionKey(each)));
  const alike = Map.groupBy(others.filter(isBlocking), (each) => ('remedy' in each ? each.remedy : each));
  return [...alike.values()].flatMap((all) => {
    const sentences = [...new Set(all.map(describeAnswer))];
    const more = sentences.length - MAX_ALIKE;
    return more > 1 ? [...sentences.slice(0, MAX_ALIKE), `gate.json has ${formatCount(more)} more such questions.`] : sentences;
  });
}

/** The name of the rows that sum up the only scenario, whose own name would look like that of a service. */
export const WHOLE_LOAD = 'whole load';

type NamedSubject = Pick<
  GateSubject,
  'id' | 'kind' | 'measure' | 'question' | 'counted' | 'withData' | 'cost' | 'brokenLimit' | 'plan'
>;

/** Names figures for a sentence as the table does, such as 'GET /orders queries'. */
export function makeLabeller(subjects: readonly NamedSubject[], scenarios?: readonly { readonly name: string }[]) {
  const nameSubject = makeNamer(subjects, scenarios);
  return (subject: NamedSubject): string => {
    const { name, figure } = nameSubject(subject);
    return `${name} ${figure}`.trim();
  };
}

/** Names rows as the page of a run does. The scenario and the load are added only where they tell rows apart. */
function makeNamer(subjects: readonly NamedSubject[], scenarios: readonly { readonly name: string }[] = []) {
  const metricOf = (subject: NamedSubject): string => idWithPath(subject).slice(experimentOf(subject).length).trim();
  const findRoute = (subject: NamedSubject) => {
    // Calls that spans have counted begin with the name of a service, and not of a load.
    const isOfLoad =
      subject.kind === 'scenario' && ((subject.counted ?? subject.withData) !== undefined || subject.measure !== 'calls');
    return isOfLoad ? findRouteFigure(subject) : undefined;
  };
  const isAlone = new Set([...subjects.map(experimentOf), ...scenarios.map(({ name }) => name)]).size === 1;
  const byRow = Map.groupBy(subjects, (each) => `${experimentOf(each)} ${findRoute(each)?.name}`);
  return (subject: NamedSubject): Pick<Change, 'name' | 'figure'> => {
    const experiment = experimentOf(subject);
    const prefix = isAlone ? '' : `${experiment} `;
    if (subject.cost !== undefined) return { name: prefix + subject.cost.account, figure: subject.cost.figure };
    if (subject.plan !== undefined)
      return { name: `${prefix}table ${subject.plan.table}`, figure: `queries without ${subject.plan.lost}` };
    if (subject.brokenLimit !== undefined)
      return { name: prefix + subject.brokenLimit.metric, figure: subject.brokenLimit.threshold };
    if (subject.question?.topic === 'threshold') {
      const [, metric, figure = ''] = /^(.+) (\S+)$/s.exec(metricOf(subject)) ?? [];
      return { name: prefix + metric, figure };
    }
    if (subject.question?.topic === 'worker' && subject.counted !== undefined)
      return { name: prefix + subject.counted.route, figure: showFigure(subject.counted.quantity) };
    const { load = '', name: row, figure = '' } = findRoute(subject) ?? {};
    if (row === undefined) {
      const { load: part, name: rest = '' } = (subject.kind === 'scenario' ? splitId(idWithPath(subject)) : undefined) ?? {};
      return part === undefined
        ? { name: isAlone && subject.kind === 'scenario' ? WHOLE_LOAD : experiment, figure: metricOf(subject) }
        : { name: prefix + part, figure: showFigure(rest) };
    }
    const isShared = byRow.get(`${experiment} ${row}`)?.some((other) => findRoute(other)?.load !== load) === true;
    const shown = row.replace(/^(iteration )?function$/, 'iterations');
    return { name: `${prefix}${isShared ? `${showUrlNumber(load)}: ` : ''}${shown}`, figure: showFigure(figure) };
  };
}

function valueText({ unit, id, measure }: GateSubject, value: number | undefined): string {
  if (measure === 'cost' && value !== undefined) return formatCost(value, unit);
  if (measure === 'plan' && value !== undefined) return formatCount(value);
  if (unit === 'percent') return value === undefined ? '–' : formatShare(value / 100);
  return quantityText({ unit, id }, value !== undefined && measure === 'calls' ? Number(value.toFixed(1)) : value);
}

function acceptanceText({ ratio, commit, reason }: Acceptance): string {
  return `up to ${changeText(ratio)}${commit === undefined ? '' : `, by ${commit.slice(0, 7)}`}: ${reason}`;
}
