// Judges the rounds that an experiment has had so far, and says whether it needs more.

import { known } from '../../../runtime/assert.ts';
import { highMedianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import { condense, signedRankTest } from '../statistics/signed-rank.ts';
import {
  type Experiment,
  type ExperimentError,
  isClearSlowdown,
  isMemory,
  type Metric,
  type Pair,
  type RoundKind,
} from './experiment.ts';
import {
  GROWN,
  HUGE,
  type Judgement,
  judgeRerun,
  judgeRounds,
  LATE_LOOKS,
  type Leap,
  LOOKS,
  MIN_CHANGE,
  SUSTAINED,
} from './gate-rule.ts';

export interface Entry {
  readonly experiment: Experiment;
  /** The measured rounds. Each has at most one pair of values per metric. */
  readonly rounds: Record<RoundKind, (readonly (Pair | undefined)[])[]>;
  milliseconds: number;
  disturbances: number;
  disturbed: string | undefined;
  error: ExperimentError | undefined;
}

/** Benchmarks and scenarios are judged after these numbers of rounds. */
export const STAGES: readonly number[] = [HUGE.rounds, ...LOOKS.map(({ rounds }) => rounds)];

export const LAST_STAGE = Math.max(...STAGES);

export const FIRST_LOOK = known(LOOKS[0], 'there is a first look').rounds;

const LAST_LOOK = known(LATE_LOOKS.at(-1), 'there is a last look').rounds;

/** The gate stops waiting for a metric after this many rounds without a pair, or after `FIRST_LOOK` if failures explain that. */
const MAX_ROUNDS_WITHOUT_PAIR = 100;

/** The gate gives up on a benchmark or scenario after this many disturbed rounds in a row: the machine is too busy. */
const MAX_DISTURBANCES = 5;

/**
 * Whether a benchmark or scenario needs more rounds: a metric of time is undecided, or another metric is undecided and seems
 * worse.
 */
export function isOpen(entry: Entry, judged: ReadonlyMap<string, Judgement>): boolean {
  const { metrics } = entry.experiment;
  const verdictOf = ({ id }: Metric) => judged.get(id)?.verdict;
  const { length } = entry.rounds.first;
  // Few rounds prove little. If any metric hints at a slowdown, keep measuring until the first scheduled test (`LOOKS[0]`).
  const isEarly = length < FIRST_LOOK && metrics.some((metric) => metric.measure === 'time' && verdictOf(metric) === 'same');
  const looked = STAGES.findLast((rounds) => rounds <= length) ?? 0;
  return metrics.some((metric, at) => {
    if (verdictOf(metric) !== 'undecided' || !isWorthRounds(entry, at, 'first')) return false;
    const rounds = worsenings(entry, at, 'first');
    // A rare stall shows only in some rounds, so their median would hide it.
    const mayStall = metric.measure === 'mean' && !metrics.some((each) => verdictOf(each) === 'slower');
    if (mayStall && sum(rounds) > (rounds.length * (metric.leastChange ?? MIN_CHANGE)) / 2) return true;
    if (isEarly && highMedianOf(rounds) > (metric.leastChange ?? MIN_CHANGE) / 2) return true;
    if (isPrimary(metric) && (rounds.length > 0 || length < FIRST_LOOK)) return true;
    // A metric that lacks rounds cannot look worse yet, so a single round that is much worse is reason enough.
    const isRare = rounds.length < Math.min(looked, FIRST_LOOK) && highMedianOf(rounds) > (metric.leap ?? HUGE).change;
    return isRare || looksWorse(metric, rounds.slice(0, looked));
  });
}

/** Smaller slowdowns are too often the luck of a process to be worth the rounds of other benchmarks. */
const SUSPECT_CHANGE = Math.log(1.1);

/** Whether the typical round is clearly worse, and at least four of five rounds are worse. */
export function isSuspect({ leastChange = MIN_CHANGE }: Metric, rounds: readonly number[]): boolean {
  const worse = rounds.filter((round) => round > leastChange).length;
  return worse > 0 && worse >= 0.8 * rounds.length && highMedianOf(rounds) > SUSPECT_CHANGE;
}

/** Puts the benchmark with the fewest rounds first, and before any round the one whose trial was the slowest. */
export function compareUrgency(one: Entry, other: Entry): number {
  const countRounds = ({ experiment, rounds }: Entry): number => (experiment.kind === 'microbenchmark' ? rounds.first.length : 0);
  const suspicion = ({ experiment, rounds }: Entry): number => (rounds.first.length === 0 ? (experiment.trialRatio ?? 1) : 1);
  return countRounds(one) - countRounds(other) || suspicion(other) - suspicion(one);
}

/** Whether further rounds can still bring a metric closer to a verdict. */
export function canGainPairs(entry: Entry, at: number, which: RoundKind): boolean {
  const rounds = entry.rounds[which];
  const withoutPair = rounds.length - 1 - rounds.findLastIndex((pairs) => pairs[at] !== undefined);
  const limit = entry.experiment.metrics[at]?.doubt === undefined ? MAX_ROUNDS_WITHOUT_PAIR : FIRST_LOOK;
  return withoutPair < limit && pairsOf(entry, at, which).length < LAST_LOOK;
}

/** Once an experiment is clearly worse, only clear slowdowns get all rounds. Other times get ten if they look much worse. */
export function isWorthRounds(entry: Entry, at: number, which: RoundKind): boolean {
  const { length } = entry.rounds[which];
  if (entry.experiment.isClearlyWorse !== true || length < HUGE.rounds) return true;
  const metric = known(entry.experiment.metrics[at], 'it is one of them');
  const rounds = worsenings(entry, at, 'first');
  return (
    isClearSlowdown(metric, rounds) || (length < FIRST_LOOK && metric.measure === 'time' && highMedianOf(rounds) > HUGE.change)
  );
}

/** Whether the gate must reach a verdict on a metric. Other metrics matter only if they got worse. */
export function isPrimary({ measure, notRequired }: Metric): boolean {
  return measure === 'time' && notRequired === undefined;
}

export function isGivenUp({ disturbances }: Entry): boolean {
  return disturbances >= MAX_DISTURBANCES;
}

export function pairsOf({ rounds }: Entry, metric: number, which: RoundKind): Pair[] {
  return rounds[which].flatMap((pairs) => pairs[metric] ?? []);
}

export function worsenings(entry: Entry, at: number, which: RoundKind): number[] {
  const metric = known(entry.experiment.metrics[at], 'it is one of them');
  return worseningsOf(
    metric.better,
    pairsOf(entry, at, which).map((pair) => logRatio(pair, metric)),
  );
}

/**
 * Returns ln(HEAD / BASE). A value of 0, as for code that allocates nothing, counts as 0.5, or as half of the other side's value
 * if that is less.
 */
export function logRatio(pair: Pair, { floor = 0, minChangeBytes = 0 }: Metric): number {
  const base = Math.max(floor, pair.base);
  const head = Math.max(floor, pair.head);
  if (base === head || Math.abs(head - base) < minChangeBytes) return 0;
  const zero = Math.min(1, Math.max(base, head)) / 2;
  return Math.log((head || zero) / (base || zero));
}

/**
 * Flips the sign of the rounds where higher is better, so that a value above 0 always means that HEAD is worse.
 * @param rounds ln(HEAD / BASE) of each round
 */
export function worseningsOf(better: Metric['better'], rounds: readonly number[]): number[] {
  return rounds.map((round) => (better === 'lower' ? round : -round));
}

/** One-sided significance level at which a metric seems worse, and so gets more rounds. Verdicts do not use it. */
const SUSPICION_LEVEL = 0.07;

/** Whether the rounds suggest that HEAD is worse. Always false for fewer than four rounds. */
export function looksWorse({ leastChange = MIN_CHANGE }: Metric, rounds: readonly number[]): boolean {
  return highMedianOf(rounds) > leastChange && signedRankTest(condense(rounds)).above < SUSPICION_LEVEL;
}

export interface MeasuredMetric {
  readonly metric: Metric;
  readonly worsenings: readonly number[];
}

/**
 * Judges all metrics. The correction for multiple tests is applied to each kind of measure separately, so that many memory
 * metrics do not make a change in time harder to detect.
 */
export function judgeMetrics(all: readonly MeasuredMetric[]): Map<string, Judgement> {
  const least = new Map(all.map(({ metric }) => [metric.id, metric.leastChange ?? MIN_CHANGE]));
  const groups = Map.groupBy(all, ({ metric }) => `${metric.measure} ${metric.leap?.change}`);
  return new Map(
    [...groups.values()].flatMap((group) => [
      ...judgeRounds(
        new Map(group.map(({ metric, worsenings: rounds }) => [metric.id, rounds])),
        (id) => known(least.get(id), 'each has one'),
        listLeaps(known(group[0], 'a group has a metric').metric),
      ),
    ]),
  );
}

function listLeaps(metric: Metric): Leap[] {
  if (isMemory(metric)) return [HUGE, GROWN];
  return [metric.leap ?? HUGE, ...(metric.measure === 'time' ? [SUSTAINED] : [])];
}

export function judgeAlone(metric: Metric, rounds: readonly number[]): Judgement {
  return judgeRerun(rounds, metric.leastChange, metric.leap);
}
