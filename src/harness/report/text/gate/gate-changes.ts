// Describes the subjects of a gate as changes.

import { formatCount } from '../../../../runtime/numbers.ts';
import type { Gate } from '../../../result/documents/gate.ts';
import {
  type Acceptance,
  type GateRow,
  isJudged,
  isMeasured,
  type JudgedRow,
  type RowLabel,
} from '../../../result/documents/rows.ts';
import { showFigure, showUrlNumber } from '../../../result/shown-names.ts';
import { questionKey } from '../../../result/parts/questions.ts';
import { type BlockingQuestion, describeAnswer, isBlocking } from '../../../verdict/questions.ts';
import { type Change, changeText } from '../comparison/change.ts';
import { intervalText, remarkText, shownRounds } from './gate-format.ts';
import { askAbout, COUNT_TOPIC } from '../../../verdict/gate-questions.ts';
import { describeRow, formatValue } from '../comparison/describe-row.ts';

export interface GateChange extends Change {
  readonly row: JudgedRow;
  /** The row's question, if it keeps the gate from passing. */
  readonly blocking: BlockingQuestion | undefined;
}

/** Whether a reviewer can ignore this benchmark or scenario: it is unchanged, or undecided but not much slower. */
export function isQuiet(row: GateRow): boolean {
  if (row.type === 'skipped') return true;
  if (row.verdict === 'same') return row.type !== 'count';
  return row.verdict === 'undecided' && row.harmless === true;
}

export function gateChanges(gate: Gate): GateChange[] {
  const subjects = gate.subjects.filter(isJudged);
  const nameSubject = makeNamer(subjects, gate.scenarios);
  const hasRegression = subjects.some(({ verdict }) => verdict === 'slower');
  const objections = new Map(gate.questions.filter(isBlocking).map((each) => [questionKey(each), each]));
  return subjects.map((subject): GateChange => {
    const { kind, verdict, overtaken, suspected } = subject;
    const blocking = objections.get(questionKey(askAbout(subject)));
    // A regression has ended the measuring. A second benchmark that is probably worse is news, but a scenario's figures share causes.
    const isOvertaken = overtaken === true && (kind === 'scenario' || suspected !== true);
    const isBesideThePoint = verdict === 'undecided' && (blocking === undefined || (hasRegression && suspected !== true));
    return {
      blocking,
      ...nameSubject(subject),
      ...describeRow(subject),
      statistics: describeStatistics(subject),
      note: describeRemarks(subject),
      isFolded: (isQuiet(subject) && blocking === undefined) || isOvertaken || isBesideThePoint,
    };
  });
}

function describeRemarks(row: JudgedRow): string | undefined {
  const accepted = isMeasured(row) && row.acceptance !== undefined ? acceptanceText(row.acceptance) : undefined;
  return [accepted, remarkText(row)].filter(Boolean).join('; ') || undefined;
}

function describeStatistics(row: JudgedRow): Record<string, string> {
  switch (row.type) {
    case 'count':
      return { limit: formatValue(row, Math.floor(row.counted.limit)) };
    case 'cost':
      return { limit: formatValue(row, row.cost.limit) };
    case 'instructions':
    case 'sized':
      return { interval: '–', rounds: String(row.rounds.length) };
    case 'timed': {
      const hasInterval = row.measure !== 'failures' && row.notRequired !== true;
      const rounds = [row.first, row.rerun].flatMap((each) => each?.rounds.length ?? []).join('+');
      return { interval: hasInterval ? intervalText(shownRounds(row)) : '–', rounds };
    }
    default:
      return {};
  }
}

/** Limit on the reasons with the same remedy. */
const MAX_ALIKE = 3;

/** Returns the reasons for the exit code that no row shows. */
export function reasonsBeyondRows(gate: Gate): string[] {
  const rows = new Set(gate.subjects.map(askAbout).map(questionKey));
  const others = gate.questions.filter((each) => each.topic !== COUNT_TOPIC && !rows.has(questionKey(each)));
  const alike = Map.groupBy(others.filter(isBlocking), (each) => ('remedy' in each ? each.remedy : each));
  return [...alike.values()].flatMap((all) => {
    const sentences = [...new Set(all.map(describeAnswer))];
    const more = sentences.length - MAX_ALIKE;
    return more > 1 ? [...sentences.slice(0, MAX_ALIKE), `gate.json has ${formatCount(more)} more such questions.`] : sentences;
  });
}

/** The name of the rows that sum up the only scenario, whose own name would look like that of a service. */
export const WHOLE_LOAD = 'whole load';

type NamedSubject = RowLabel & Pick<GateRow, 'kind'>;

/** Names figures for a sentence as the table does, such as 'GET /orders queries'. */
export function makeLabeller(subjects: readonly NamedSubject[], scenarios?: readonly { readonly name: string }[]) {
  const nameSubject = makeNamer(subjects, scenarios);
  return (subject: NamedSubject): string => {
    const { name, figure } = nameSubject(subject);
    return `${name} ${figure}`.trim();
  };
}

/** Names rows as the page of a run does. The scenario and the load are added only where they tell rows apart. */
export function makeNamer(subjects: readonly NamedSubject[], scenarios: readonly { readonly name: string }[] = []) {
  const isAlone = new Set([...subjects.map(({ experiment }) => experiment), ...scenarios.map(({ name }) => name)]).size === 1;
  const byPart = Map.groupBy(subjects, ({ experiment, part }) => `${experiment} ${part}`);
  return ({ kind, experiment, load, part, figure }: NamedSubject): Pick<Change, 'name' | 'figure'> => {
    if (part === undefined) return { name: isAlone && kind === 'scenario' ? WHOLE_LOAD : experiment, figure };
    const isShared = byPart.get(`${experiment} ${part}`)?.some((other) => other.load !== undefined && other.load !== load);
    const ofScenario = isAlone ? '' : `${experiment} `;
    const ofLoad = load !== undefined && isShared === true ? `${showUrlNumber(load)}: ` : '';
    return { name: ofScenario + ofLoad + part.replace(/^(iteration )?function$/, 'iterations'), figure: showFigure(figure) };
  };
}

function acceptanceText({ ratio, commit, reason }: Acceptance): string {
  return `up to ${changeText(ratio)}${commit === undefined ? '' : `, by ${commit.slice(0, 7)}`}: ${reason}`;
}
