// Describes the subjects of a gate as changes.

import { formatShare } from '../../../../runtime/numbers.ts';
import type { Acceptance, Gate, GateSubject } from '../../../result/documents/gate.ts';
import { showFigure } from '../../../result/shown-names.ts';
import { type Change, changeText } from '../comparison/change.ts';
import { isAboutCount } from '../comparison/comparison-changes.ts';
import { quantityText } from '../comparison/comparison-format.ts';
import { experimentOf, intervalText, isOvertaken, remarkText, wordText } from './gate-format.ts';

export interface GateChange extends Change {
  readonly subject: GateSubject;
}

const DIRECTIONS = {
  slower: 'worse',
  failed: 'failed',
  accepted: 'accepted',
  faster: 'better',
  undecided: 'open',
  same: 'none',
} as const;

export const ESTIMATE_LEGEND = '≈ marks BASE times the change within rounds, where the speed varied too much to compare medians.';

/** Whether a reviewer can ignore this benchmark or scenario: it is unchanged, or undecided but not much slower. */
export function isQuiet({ verdict, harmless, counted }: GateSubject): boolean {
  return (verdict === 'same' && counted === undefined) || (verdict === 'undecided' && harmless === true);
}

export function gateChanges(gate: Gate): GateChange[] {
  const subjects = gate.subjects.filter(({ unaffected }) => unaffected !== true);
  const nameSubject = makeNamer(subjects, gate.scenarios);
  const hasRegression = subjects.some(({ verdict }) => verdict === 'slower');
  return subjects.map((subject): GateChange => {
    const { verdict, counted, measure, first, rerun, base, acceptance, causes, fewSamples } = subject;
    const estimate = estimateHead(subject);
    const head = estimate ?? subject.head;
    const rounds = `${first.rounds.length}${rerun === undefined ? '' : `+${rerun.rounds.length}`}`;
    const isBesideThePoint = verdict === 'undecided' && (hasRegression || (fewSamples === true && gate.exit.code === 0));
    const failsGate = gate.exit.reasons.some((reason) => isAboutSubject(reason, subject));
    return {
      subject,
      ...nameSubject(subject),
      quantity: measure === 'failures' ? measure : counted?.quantity,
      base: { value: base, text: valueText(subject, base) },
      head: { value: head, text: `${estimate === undefined ? '' : '≈'}${valueText(subject, head)}` },
      ratio: counted !== undefined && head === 0 ? 0 : first.ratio,
      direction: counted !== undefined && verdict === 'same' ? 'small' : DIRECTIONS[verdict],
      word: wordText(subject),
      isTotal:
        subject.kind === 'scenario' && !/: (?!iteration |step ).+ (p\d+|failures)$/s.test(subject.id) && counted === undefined,
      statistics: counted
        ? { limit: valueText(subject, Math.floor(counted.limit)) }
        : { interval: measure === 'failures' ? '–' : intervalText(first), rounds },
      causes,
      note: [acceptance && acceptanceText(acceptance), remarkText(subject)].filter(Boolean).join('; ') || undefined,
      isFolded: (isQuiet(subject) && !failsGate) || isOvertaken(subject) || isBesideThePoint,
    };
  });
}

/** Returns the reasons for the exit code that no row shows. */
export function reasonsBeyondRows({ exit, subjects, counts }: Gate): string[] {
  return exit.reasons.filter((reason) => !isAboutCount(reason, counts) && !subjects.some((each) => isAboutSubject(reason, each)));
}

export function isAboutSubject(reason: string, { id }: GateSubject): boolean {
  return reason.startsWith(id) && /^(:| is | failed | takes )/.test(reason.slice(id.length));
}

const OF_REQUEST =
  /^(?<load>[^\s:]+): (?<row>.+?) (?<figure>p\d+|failures|(?:repeated )?(?:statements|calls)|rows|response bytes|(?:round trips to|bytes to and from) \S+)$/s;

/** Names rows as the page of a run does. The scenario and the load are added only where they tell rows apart. */
function makeNamer(subjects: readonly GateSubject[], scenarios: Gate['scenarios'] = []) {
  const metricOf = (subject: GateSubject): string => subject.id.slice(experimentOf(subject).length).trim();
  const parse = (subject: GateSubject) => {
    // Calls that spans have counted begin with the name of a service, and not of a load.
    const isOfLoad = subject.kind === 'scenario' && (subject.counted !== undefined || subject.measure !== 'calls');
    return isOfLoad ? OF_REQUEST.exec(metricOf(subject))?.groups : undefined;
  };
  const isAlone = new Set([...subjects.map(experimentOf), ...scenarios.map(({ name }) => name)]).size === 1;
  const byRow = Map.groupBy(subjects, (each) => `${experimentOf(each)} ${parse(each)?.['row']}`);
  return (subject: GateSubject): Pick<Change, 'name' | 'figure'> => {
    const experiment = experimentOf(subject);
    const prefix = isAlone ? '' : `${experiment} `;
    const { load, row, figure = '' } = parse(subject) ?? {};
    if (row === undefined) {
      const [, part, rest = ''] = (subject.kind === 'scenario' && /^(.+?): (.*)$/s.exec(metricOf(subject))) || [];
      return part === undefined ? { name: experiment, figure: metricOf(subject) } : { name: prefix + part, figure: rest };
    }
    const isShared = byRow.get(`${experiment} ${row}`)?.some((other) => parse(other)?.['load'] !== load) === true;
    const shown = row.replace(/^(iteration )?function$/, 'iterations');
    return { name: `${prefix}${isShared ? `${load}: ` : ''}${shown}`, figure: showFigure(figure) };
  };
}

const TIMES: ReadonlySet<GateSubject['measure']> = new Set(['time', 'mean', 'tail', 'cpu']);
/** The ratio of the medians may differ from the change by 2 %, or by a tenth of the change. */
const TOLERANCE = { absolute: 0.02, relative: 0.1 };

/**
 * The change is estimated within rounds, while the two medians may come from different rounds. If they contradict the change,
 * returns the value of HEAD at the speed at which BASE had its median.
 */
function estimateHead({ measure, base = 0, head = 0, first: { ratio } }: GateSubject): number | undefined {
  if (!TIMES.has(measure) || ratio === undefined || base === 0 || head === 0) return undefined;
  const tolerance = Math.max(TOLERANCE.absolute, TOLERANCE.relative * Math.abs(Math.log(ratio)));
  return Math.abs(Math.log(head / base / ratio)) > tolerance ? base * ratio : undefined;
}

function valueText({ unit, id, measure }: GateSubject, value: number | undefined): string {
  if (unit === 'percent') return value === undefined ? '–' : formatShare(value / 100);
  return quantityText({ unit, id }, value !== undefined && measure === 'calls' ? Number(value.toFixed(1)) : value);
}

function acceptanceText({ ratio, commit, reason }: Acceptance): string {
  return `up to ${changeText(ratio)}, by ${commit.slice(0, 7)}: ${reason}`;
}
