// Turns the measured rounds into the subjects of the gate's result.

import { known } from '../../../runtime/assert.ts';
import { highMedianOf, medianOf } from '../../../runtime/median.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import {
  boundDifference,
  CLOSELY,
  conclude,
  type CutShort,
  HUGE,
  isHarmless,
  isSuspected,
  type Judgement,
  MIN_CHANGE,
} from './gate-rule.ts';
import { type GateRatios, type TimedRow, SERVICE_MEASURES } from '../../result/documents/rows.ts';
import { isClearSlowdown, isMemory, type Metric, type Pair } from './experiment.ts';
import { type Series } from './play-rounds.ts';
import { FIRST_LOOK, isPrimary, judgeAlone, judgeMetrics, looksWorse, worseningsOf } from './round-needs.ts';
import { listSmallRise } from './small-rise.ts';

/** Pairs of one or two samples scatter so widely that fewer of them can miss a large slowdown. */
const MIN_SPARSE_PAIRS = 7;

/** A smaller ratio of a trial run may be noise. */
const MIN_TOLD_RATIO = 2;

const TIMES: ReadonlySet<Metric['measure']> = new Set(['time', 'mean', 'tail', 'cpu']);

/**
 * Judges all metrics and returns the entries (subjects) of the gate's result. Metrics other than time are listed only if they
 * seem to have changed.
 * @param by what ended the measuring, named for metrics with too few rounds
 */
export function subjectsOf(all: readonly Series[], by: CutShort): TimedRow[] {
  const judgements = judgeMetrics(all.map(({ metric, first }) => ({ metric, worsenings: worseningsOf(metric.better, first) })));
  const subjects = all.flatMap((series) => {
    const first = known(judgements.get(series.metric.id), 'each is judged');
    const subject = judgeSeries(series, first, by);
    return isListed(subject, series.metric, first) ? [subject] : listSmallRise(subject, series.metric);
  });
  return subjects.filter((subject) => !isRepetition(subject, subjects));
}

function judgeSeries(series: Series, first: Judgement, by: CutShort): TimedRow {
  const { experiment, metric } = series;
  const { id, measure, unit, better, question } = metric;
  const [worsenings, again] = [worseningsOf(better, series.first), worseningsOf(better, series.rerun)];
  const rerun = again.length === 0 ? undefined : judgeAlone(metric, again);
  const isBesideWorse = experiment.isClearlyWorse === true && !isClearSlowdown(metric, worsenings);
  const isOvertaken = by === 'the budget' && (isBesideWorse || series.isStopped === true);
  const confirmation = isMemory(metric) || series.skipsRerun === true ? first : rerun;
  const decided = verdictOf(series, conclude(first, confirmation, isOvertaken ? 'another regression' : by));
  const doubts = decided.verdict === 'undecided' ? describeDoubts(series, first, isOvertaken) : {};
  const typical =
    doubts.refuted === true && rerun !== undefined
      ? findTypical(series, series.first.length, countShown(rerun))
      : findTypical(series, 0, countShown(first));
  return {
    type: 'timed',
    kind: experiment.kind,
    id,
    ...metric.label,
    measure,
    unit,
    better,
    ...decided,
    ...doubts,
    ...(question && { question }),
    ...(series.violated && { violated: true }),
    ...(series.base.length > 0 && { base: medianOf(series.base), head: medianOf(series.head) }),
    ...(typical && { typical }),
    first: ratiosOf(metric, series.first, withShownInterval(first, worsenings)),
    ...(rerun && { rerun: ratiosOf(metric, series.rerun, withShownInterval(rerun, again)) }),
    ...experiment.details,
    seconds: series.seconds,
  };
}

/** Returns the fields that say why a metric is undecided, and whether that matters. */
function describeDoubts(series: Series, first: Judgement, isOvertaken: boolean): Partial<TimedRow> {
  const { experiment, metric, disturbed } = series;
  const { fewSamples, notRequired, leastChange } = metric;
  const worsenings = worseningsOf(metric.better, series.first);
  const remedy = adviseOn(series);
  const common = { remedy, ...(isOvertaken && { overtaken: true as const }) };
  // The rerun of a scenario has new processes. If it shows no slowdown, the first processes differed by chance.
  if (first.verdict === 'slower')
    return experiment.kind === 'scenario' && refutes(metric, series.rerun)
      ? { ...common, refuted: true, harmless: true }
      : { ...common, suspected: true };
  const isFew = fewSamples !== undefined && disturbed === undefined && !isOvertaken;
  const fields = { ...common, ...(isFew && { fewSamples: true as const, reason: `few samples: ${fewSamples}` }) };
  const hasEnough = fewSamples === undefined || worsenings.length >= MIN_SPARSE_PAIRS;
  if (hasEnough && isHarmless(worsenings, leastChange)) return { ...fields, harmless: true };
  if (isSuspected(worsenings, leastChange)) return { ...fields, suspected: true };
  const { trialRatio = 1 } = experiment;
  if (worsenings.length === 0 && trialRatio >= MIN_TOLD_RATIO && !isOvertaken)
    return {
      ...fields,
      reason: `no round ended in time, but a trial call took ${formatCount(Math.round(trialRatio))} times as long in HEAD`,
    };
  return notRequired === undefined
    ? fields
    : { ...fields, notRequired: true, reason: `outside the scope, because ${notRequired}` };
}

function adviseOn({ experiment, disturbed, metric, first }: Series): string {
  if (disturbed !== undefined) return 'Remove that cause, and run the gate again.';
  if (experiment.kind !== 'scenario' && first.length < FIRST_LOOK)
    return 'There were too few rounds: raise --budget, or measure fewer benchmarks with --filter.';
  return metric.fewSamples === undefined
    ? 'The times vary too much: raise --budget, or use a quieter machine.'
    : 'There are too few samples: let the load send more of these requests, or raise --budget.';
}

/** Every time is listed. Other metrics are listed if they have changed, or seem worse. */
function isListed(subject: TimedRow, metric: Metric, first: Judgement): boolean {
  const { measure, verdict, suspected, refuted } = subject;
  const worsenings = worseningsOf(metric.better, subject.first.rounds);
  if (measure === 'time' || verdict === 'slower' || verdict === 'faster') return true;
  if (verdict !== 'undecided') return measure === 'calls' && verdict === 'same' && worsenings.every((round) => round > CLOSELY);
  if (!SERVICE_MEASURES.some((each) => each === measure)) return looksWorse(metric, worsenings);
  if (first.verdict === 'slower') return refuted !== true;
  const needed = highMedianOf(worsenings) > (metric.leastChange ?? MIN_CHANGE) ? FIRST_LOOK : HUGE.rounds;
  if (metric.isSteady === true && worsenings.length < needed) return true;
  // A scenario has dozens of further figures, and some of them always look worse by chance. So more evidence is needed.
  if (suspected === true && worsenings.length >= FIRST_LOOK) return true;
  return measure !== 'tail' && looksWorse(metric, worsenings) && isAlwaysWorse(metric, worsenings);
}

/** Returns the number of rounds that a row rests on. */
function countShown({ verdict, rounds, measured }: Judgement): number {
  return verdict === 'undecided' ? measured : rounds;
}

/** A change keeps the interval of the test that found it. Any other row gets the one by which the gate rules out a slowdown. */
function withShownInterval(judgement: Judgement, worsenings: readonly number[]): Judgement {
  if (judgement.verdict === 'slower' || judgement.verdict === 'faster' || worsenings.length === 0) return judgement;
  return { ...judgement, estimate: boundDifference(worsenings.slice(0, countShown(judgement))) };
}

/**
 * Returns a value for each side, both from the same rounds. The two medians may come from different rounds, and can then
 * contradict the change on a machine whose speed varies.
 */
function findTypical({ base, head, metric }: Series, from: number, count: number): TimedRow['typical'] {
  const pairs = base.slice(from, from + count).map((value, at) => ({ base: value, head: head[from + at] ?? 0 }));
  if (!TIMES.has(metric.measure) || pairs.length === 0 || pairs.some((pair) => pair.base * pair.head === 0)) return undefined;
  const quarter = Math.floor(pairs.length / 4);
  const middle = pairs.toSorted((a, b) => a.head / a.base - b.head / b.base).slice(quarter, pairs.length - quarter);
  const meanOf = (side: keyof Pair): number => Math.exp(sum(middle, (pair) => Math.log(pair[side])) / middle.length);
  return { base: meanOf('base'), head: meanOf('head') };
}

function isAlwaysWorse({ leastChange = MIN_CHANGE }: Metric, worsenings: readonly number[]): boolean {
  return worsenings.every((round) => round > leastChange);
}

/** Whether the rounds of a rerun speak against the slowdown that they were to confirm. */
function refutes(metric: Metric, rerun: readonly number[]): boolean {
  const worsenings = worseningsOf(metric.better, rerun);
  if (worsenings.length < FIRST_LOOK) return false;
  return isPrimary(metric) ? isHarmless(worsenings, metric.leastChange) : !looksWorse(metric, worsenings);
}

/**
 * Whether another entry of the result already reports this change. If a benchmark's median changed, a change of its mean or its
 * tail is no news. If a suite uses a different amount of memory once prepared, that also shows in the prepared and retained memory of all
 * its benchmarks.
 */
function isRepetition({ id, experiment, measure, verdict, question }: TimedRow, all: readonly TimedRow[]): boolean {
  const suiteOf = (name: string) => name.split('/', 1)[0];
  const said = all.filter((other) => other.verdict === verdict);
  if (measure === 'mean') return said.some((other) => other.measure === 'time' && other.experiment === experiment);
  if (measure === 'tail') return said.some((other) => other.question?.figure === 'p50' && other.question.name === question?.name);
  const prepared = said.find((other) => other.measure === 'prepared' && suiteOf(other.id) === suiteOf(id));
  return (measure === 'prepared' || measure === 'retained') && prepared !== undefined && prepared.id !== id;
}

/**
 * Returns a metric's verdict and reason. If the metric is undecided because the machine was too busy to measure, the reason says
 * so.
 */
function verdictOf(
  { error, idle, disturbed }: Pick<Series, 'error' | 'idle' | 'disturbed'>,
  concluded: ReturnType<typeof conclude>,
): Pick<TimedRow, 'verdict' | 'reason'> {
  if (error !== undefined) return { verdict: idle ? 'same' : 'failed', reason: error };
  return concluded.verdict === 'undecided' && disturbed !== undefined ? { ...concluded, reason: disturbed } : concluded;
}

/** Converts a judgement to HEAD / BASE ratios. The judgement measures how much worse HEAD is, whichever direction is better. */
function ratiosOf(
  { better }: Metric,
  rounds: readonly number[],
  { rounds: looked, estimate, pSlower, pFaster }: Judgement,
): GateRatios {
  const sign = better === 'lower' ? 1 : -1;
  const ends = estimate && [Math.exp(sign * estimate.low), Math.exp(sign * estimate.high)].sort((a, b) => a - b);
  return {
    rounds: [...rounds],
    judged: looked,
    ...(estimate && {
      ratio: Math.exp(sign * estimate.estimate),
      interval: ends as [number, number],
      confidence: estimate.confidence,
    }),
    pSlower,
    pFaster,
  };
}
