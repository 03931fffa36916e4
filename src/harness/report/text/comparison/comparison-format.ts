// Formats the numbers and sentences of a comparison, for its blocks and its page.

import { EXIT } from '../../../../runtime/exit-code.ts';
import { isCompared } from '../../../compare/recorded/comparison-questions.ts';
import { CLOSELY } from '../../../compare/recorded/judge.ts';
import { type Comparison } from '../../../result/documents/comparison.ts';
import { compareStep, levelsAround } from '../../../compare/trends/regressions.ts';
import type { Trend, TrendUnit } from '../../../result/documents/trends.ts';
import { type Phrase, phrase, plainText, quote, quoteName, quoteSentence } from '../layout/phrase.ts';
import { QUANTITY_WORDS } from './change.ts';
import { type Opening, openWithVerdict } from './answers.ts';
import { growthPhrase } from './growth-format.ts';
import { formatShare, plural, instructionsText } from '../../../../runtime/numbers.ts';
import { trendValueText } from './trend-format.ts';
import { showVerdict } from '../../../result/shown-verdict.ts';
import type { ComparedRow, RecordedRow, RecordedTimeRow } from '../../../result/documents/recorded-rows.ts';
import { ROW_VERDICTS } from '../../../result/documents/rows.ts';

export function quantityText(
  { unit, figure }: { readonly unit: TrendUnit | 'instructions'; readonly figure: string },
  value: number | undefined,
): string {
  if (value === undefined) return '–';
  return unit === 'instructions' ? `${instructionsText(value)} instr` : trendValueText(unit, value, figure);
}

export function isIncomparable(row: ComparedRow | undefined): boolean {
  return row?.type === 'recorded time' && row.isIncomparable === true;
}

/** Formats a ratio, such as 'x1.42'. */
export function ratioText(ratio: number | undefined): string {
  return ratio === undefined ? '–' : `x${digits(ratio)}`;
}

/** Formats a change of a series, such as '500ns → 710ns (x1.42) from eb14d2c on, p = 0.001'. */
export function stepText(trend: Trend, change: NonNullable<Trend['changes']>[number], where: string): string {
  const { exact, quantity, unit, metric, changes = [] } = trend;
  const [before, after] = levelsAround(trend, changes.indexOf(change));
  const levels = [before, after].map((value) => trendValueText(unit, value, metric)).join(' → ');
  if (exact === true) return `${levels} (x${(after / before).toFixed(3)}) from ${where} on`;
  const ratio = quantity === undefined && before > 0 ? ` (${ratioText(after / before)})` : '';
  const share = compareStep(trend, changes.indexOf(change))?.reason;
  return `${levels}${share === undefined ? ratio : ` (${share})`} from ${where} on, p = ${change.p}`;
}

/** Formats an interval, such as '1.21 to 1.66'. */
export function ratioIntervalText(interval: RecordedTimeRow['ratioInterval']): string {
  return interval === undefined ? '–' : `${digits(interval[0])} to ${digits(interval[1])}`;
}

function digits(ratio: number): string {
  if (ratio >= 99.5) return ratio.toFixed(0);
  return ratio >= 9.95 ? ratio.toFixed(1) : ratio >= 0.0995 ? ratio.toFixed(2) : ratio.toPrecision(2);
}

/** Sorts by the size of the effect, in either direction. */
export function byEffect(measurements: readonly RecordedTimeRow[]): RecordedTimeRow[] {
  return measurements.toSorted((a, b) => effectOf(b) - effectOf(a));
}

/** Returns the absolute logarithm of the ratio, so that x2 and x0.5 have the same effect. */
export function effectOf({ ratio = 1 }: RecordedTimeRow): number {
  return Math.abs(Math.log(ratio));
}

/** Counts by verdict, such as ['1 slower', '12 undecided', '3 same']. */
export function verdictCounts(measurements: readonly Pick<RecordedTimeRow, 'verdict'>[]): string[] {
  return ROW_VERDICTS.flatMap((word) => {
    const count = measurements.filter(({ verdict }) => verdict === word).length;
    return count === 0 ? [] : [`${count} ${word}`];
  });
}

/**
 * Returns the first line of a comparison. Times, and failures under faults, never change the exit code. Still, the line gets no ✓ if there is a
 * large slowdown or many more failures.
 */
export function openingOf(comparisons: readonly Comparison[]): Opening {
  const opening = openWithVerdict(
    comparisons.flatMap(({ questions = [] }) => questions),
    describePass(comparisons),
  );
  const slower = listByWorsening(comparisons).find(({ verdict, part }) => verdict === 'slower' && part !== undefined);
  if (opening.exitCode !== EXIT.regression || slower === undefined) return opening;
  return { ...opening, words: `${opening.words}; ${slower.part} is ${timesSlower(slower)}` };
}

function listByWorsening(comparisons: readonly Comparison[]): RecordedTimeRow[] {
  return comparisons
    .flatMap(({ measurements }) => measurements.filter(isCompared))
    .sort((a, b) => worseningOf(b) - worseningOf(a));
}

function describePass(comparisons: readonly Comparison[]): Omit<Opening, 'exitCode'> {
  const measurements = comparisons.flatMap((each) => each.measurements);
  const requests = comparisons.flatMap((each) => each.requests ?? []);
  const moreFailures = comparisons.flatMap((each) => each.moreFailures ?? []);
  const byWorsening = listByWorsening(comparisons);
  const slower = byWorsening.find(({ verdict }) => verdict === 'slower');
  const suspect = byWorsening.find((each) => looksMuchSlower(each) || (looksDifferent(each) && worseningOf(each) > 1));
  if (moreFailures.length > 0) {
    const and = slower === undefined ? '' : `; ${timesSlower(slower)}, which is only reported`;
    return { symbol: '!', mood: 'bad', words: `more requests fail, which faults or chance may explain${and}` };
  }
  const risen = new Set(requests.flatMap(({ verdict, figure }) => (verdict === 'slower' ? QUANTITY_WORDS[figure].worse : [])));
  const moved = comparisons
    .flatMap(({ cluster = [] }) => cluster)
    .filter(({ verdict, isOwnCounter }) => verdict === 'slower' && isOwnCounter !== true);
  const perhaps = moved.every(({ reason }) => reason !== undefined) ? ', perhaps because of the machine' : '';
  if (moved.length > 0) risen.add(`${plural(moved.length, 'figure')} of the cluster got worse${perhaps}`);
  if (risen.size > 0)
    return {
      symbol: '!',
      mood: 'bad',
      words: `${[...risen, ...(slower ? [timesSlower(slower)] : [])].join(', ')}; this is only reported`,
    };
  if (slower !== undefined) return { symbol: '!', mood: 'bad', words: `${timesSlower(slower)}; times are only reported` };
  const alone = comparisons.flatMap(({ survey = [] }) => survey);
  if (alone.some(({ verdict }) => verdict === 'slower'))
    return { symbol: '!', mood: 'bad', words: 'single requests got slower; times are only reported' };
  if (measurements.length > 0 && byWorsening.length === 0)
    return { symbol: '?', mood: 'doubtful', words: 'the times are undecided, so a slowdown may go unseen' };
  if (suspect === undefined && lacksResponseTimes(measurements))
    return { symbol: '?', mood: 'doubtful', words: 'the response times are undecided, so a slowdown may go unseen' };
  if (suspect === undefined && measurements.some(isUnjudged))
    return { symbol: '?', mood: 'doubtful', words: 'no regression found, but some times are undecided' };
  if (suspect === undefined) return { symbol: '✓', mood: 'good', words: 'no regression found' };
  return { symbol: '?', mood: 'doubtful', words: `${timesSlower(suspect)}, which may be noise between separate runs` };
}

/** Whether response times are incomparable, and only figures that get no verdict are left, such as the time of an election. */
function lacksResponseTimes(measurements: readonly RecordedTimeRow[]): boolean {
  const withIntervals = measurements.filter(({ kind, part }) => kind !== 'scenario' || part !== undefined);
  return withIntervals.some(isUnjudged) && !withIntervals.some(isCompared);
}

/**
 * Whether a time cannot be compared, so that a slowdown would go unseen. This includes a missing median in HEAD, which
 * happens if too few operations succeeded.
 */
function isUnjudged(measurement: RecordedTimeRow): boolean {
  const { kind, figure, verdict, base, head } = measurement;
  const isLost = head === undefined || (base?.interval95 !== undefined && head.interval95 === undefined);
  if (kind !== 'scenario')
    return (
      verdict === 'undecided' &&
      !isIncomparable(measurement) &&
      base?.interval95 === undefined &&
      worseningOf(measurement) > CLOSELY
    );
  return isIncomparable(measurement) || (isLost && figure === 'p50');
}

function timesSlower(measurement: RecordedTimeRow): string {
  const factor = worseningOf(measurement);
  return Number.isFinite(factor) ? `up to ${factor.toFixed(factor < 9.95 ? 1 : 0)} times slower` : 'nothing succeeds any more';
}

/** Returns a factor that is above 1 if HEAD is worse. */
function worseningOf({ base, head, better }: RecordedTimeRow): number {
  if (base === undefined || head === undefined || base.value === 0) return 1;
  return better === 'lower' ? head.value / base.value : base.value / head.value;
}

/**
 * Whether HEAD is at least twice as slow, for no harmless reason. Harmless reasons are the scatter of samples, one unlucky leader
 * election, and for a microbenchmark a slower machine.
 */
export function looksMuchSlower(measurement: RecordedTimeRow): boolean {
  const { kind, ratio = 1, corrected = ratio, ratioInterval, base, better, figure } = measurement;
  const machine = better === 'lower' ? ratio / corrected : corrected / ratio;
  if (worseningOf(measurement) / (kind === 'scenario' ? 1 : Math.max(1, machine)) < 2) return false;
  return (
    better === 'higher' || ((base?.interval95 !== undefined || figure === 'p50') && (ratioInterval?.[0] ?? Infinity) >= 1.25)
  );
}

/** Whether a scenario's time differs by more than its samples scatter, though too little for a verdict. */
export function looksDifferent({ kind, ratioInterval: [low, high] = [1, 1] }: RecordedTimeRow): boolean {
  return kind === 'scenario' && (low > CLOSELY || high < 1 / CLOSELY);
}

/** Returns the note below a table. `causePhrases` says why a scenario cannot be compared, so its times do not repeat that. */
export function noteOnTime(row: RecordedTimeRow): string | undefined {
  return row.kind === 'scenario' && isIncomparable(row) ? undefined : row.reason;
}

const MAX_CAUSES = 6;

/** Says which scenarios fail more or cannot be compared, where the time went, and which findings only HEAD has. */
export function causePhrases({
  measurements,
  moreFailures = [],
  growth = [],
  newFindings = [],
  uncounted = [],
}: Comparison): Phrase[] {
  const failures = moreFailures.map(
    ({ scenario, base, head }) =>
      phrase`${quoteName(scenario)}: ${formatShare(head)} of requests failed, ${formatShare(base)} before`,
  );
  const compared = new Set(measurements.filter(isCompared).map(({ experiment }) => experiment));
  const obstacles = measurements
    .filter(isUnjudged)
    .map(({ experiment: name, isIncomparable: isObstacle, reason = '' }) =>
      isObstacle === true && compared.has(name)
        ? phrase`${quoteName(name)} is partly undecided: ${quote(reason)}`
        : phrase`${quoteName(name)} is undecided: ${quote(reason)}`,
    );
  const distinctObstacles = [...new Map(obstacles.map((each) => [plainText(each), each])).values()];
  const remedies =
    obstacles.length === 0
      ? []
      : ['To decide those times, remove the cause, and record both results with the same load and flags.'];
  const findings = newFindings.map(({ sentence }) => phrase`new in HEAD: ${quoteSentence(sentence)}`);
  // Failed requests are not counted either, and --count-calls would not help there.
  const gaps = uncounted
    .filter((name) => !moreFailures.some(({ scenario }) => scenario === name))
    .map(
      (name) =>
        phrase`${quoteName(name)}: the calls of some requests were not counted, because they were never alone; record both runs with --count-calls`,
    );
  // Without any span, a growth would only repeat that the requests got slower.
  const explained = growth.filter(({ parts }) => parts.some(({ part }) => part !== 'other'));
  const details = [explained.map(growthPhrase), findings, gaps].flatMap((all) => all.slice(0, MAX_CAUSES));
  // The obstacles have no limit, because no other part of a report gives their reasons.
  return [...failures.slice(0, MAX_CAUSES), ...distinctObstacles, ...remedies, ...details];
}

/**
 * Returns texts such as 'orders: correctness was violated and is valid'. Other verdicts of HEAD are left out, because the
 * questions name them.
 */
export function correctnessTexts({ correctness }: Comparison): string[] {
  return correctness
    .filter(({ head }) => head === 'valid')
    .map(({ scenario, base, head }) => `${scenario}: correctness was ${showVerdict(base)} and is ${head}`);
}

/** Summary of the counts, such as '12 deterministic counts, the same'. */
export function countsText(counts: Comparison['counts']): string {
  const of = (word: string) => counts.filter(({ verdict }) => verdict === word).length;
  const total = plural(counts.length, 'deterministic count');
  if (of('same') === counts.length) return `${total}, the same`;
  return `${total}: ${[`${of('more')} rose`, `${of('fewer')} fell`, `${of('same')} the same`, ...(of('undecided') > 0 ? [`${of('undecided')} undecided`] : [])].join(', ')}`;
}

/** A smaller difference in the machine's speed is not mentioned. */
const MIN_SPEED_CHANGE = Math.log(1.03);

/** Says how the machine's speed differed. Undefined if that speed is unknown, or the same in all results. */
export function speedText(
  comparisons: readonly Comparison[],
  [base, ...heads]: readonly string[] = ['BASE', 'HEAD'],
): string | undefined {
  const isMeasured = comparisons.some(({ machine }) => machine !== undefined);
  const parts = comparisons.flatMap(({ machine, drift }, at) => {
    const ratio = (isMeasured ? machine : drift?.ratio) ?? 1;
    return Math.abs(Math.log(ratio)) < MIN_SPEED_CHANGE ? [] : `${digits(ratio)} times as long for ${heads[at]}`;
  });
  if (parts.length === 0) return undefined;
  const subject = isMeasured ? "A fixed test of the machine's speed" : 'The median microbenchmark';
  return `${subject} took ${parts.join(' and ')} as for ${base}. The figures are as measured, so they include any effect of the machine.`;
}

/** Label of a result, such as '20261122T160259Z-eb14d2c · commit eb14d2c with changes'. */
export function sideText({ id, others = [], commit, dirty }: Comparison['base']): string {
  const ids = [id, ...others].join(', ');
  return commit === undefined ? ids : `${ids} · commit ${commit.slice(0, 7)}${dirty === true ? ' with changes' : ''}`;
}

/** Names a row without its figure, such as 'shop GET /orders'. @param isAlone whether no other scenario or benchmark is compared */
export function nameRow({ experiment, part }: RecordedRow, isAlone: boolean): string {
  if (part === undefined) return experiment;
  return isAlone ? part : `${experiment} ${part}`;
}
