// Measures rounds of every experiment (a benchmark, scenario or command) until each metric can be judged, and reruns slowdowns, all
// within a time budget.
//
// Experiments take turns, one round each. The rounds of an experiment are thus minutes apart, and a busy minute affects only one of
// them. When the budget ends, all experiments have about the same number of rounds.
//
// Rounds of a large suite run in parallel, one on each core. The last few experiments, and every rerun that confirms a slowdown, run
// alone.

import { availableParallelism } from 'node:os';
import { inLanes } from '../../../runtime/lanes.ts';
import { highMedianOf } from '../../../runtime/median.ts';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import {
  GROWN,
  HUGE,
  type Judgement,
  judgeRerun,
  judgeRounds,
  LATE_LOOKS,
  type Leap,
  MIN_CHANGE,
  LOOKS,
  SUSTAINED,
} from './gate-rule.ts';
import { condense, signedRankTest } from '../statistics/signed-rank.ts';
import {
  type Experiment,
  ExperimentError,
  DisturbedError,
  IdleError,
  isClearSlowdown,
  isMemory,
  type Metric,
  type Pair,
  type RoundKind,
  ViolationError,
  type Surroundings,
} from './experiment.ts';

export interface GateProgress {
  readonly step: string;
  readonly elapsedMs: number;
  /** The rest of the budget. Undefined for a step that is no round. */
  readonly remainingMs: number | undefined;
}

export interface PlayOptions {
  readonly budgetMs: number;
  /** The CPU cores to which rounds are pinned, in rotation. If empty, nothing is pinned. */
  readonly cores: readonly number[];
  readonly random: Random;
  readonly clock: Clock;
  /** Aborting ends the measuring. The rounds so far are returned. */
  readonly signal: AbortSignal;
  readonly onProgress: (progress: GateProgress) => void;
  /** Returns the ids of the metrics that get the rest of the budget after the usual rounds. Default: none. */
  readonly findOpen?: (series: readonly Series[]) => readonly string[];
}

export interface Series {
  readonly experiment: Experiment;
  readonly metric: Metric;
  /** ln(HEAD / BASE) of each round. */
  readonly first: readonly number[];
  /** ln(HEAD / BASE) of the extra rounds that were run to confirm a slowdown. Empty if there was no slowdown. */
  readonly rerun: readonly number[];
  /** Values of every round, reruns included, in the metric's unit. */
  readonly base: readonly number[];
  readonly head: readonly number[];
  readonly seconds: number;
  /** The error that made the gate stop measuring this benchmark or scenario. */
  readonly error: string | undefined;
  /** Whether measuring stopped because the system under test gave a wrong response. */
  readonly violated: boolean;
  /** Whether measuring stopped because the benchmark does no work in either commit. */
  readonly idle: boolean;
  /** Describes the disturbance that left this benchmark or scenario with fewer rounds than planned, if there was one. */
  readonly disturbed: string | undefined;
}

interface Entry {
  readonly experiment: Experiment;
  /** The measured rounds. Each has at most one pair of values per metric. */
  readonly rounds: Record<RoundKind, (readonly (Pair | undefined)[])[]>;
  milliseconds: number;
  disturbances: number;
  disturbed: string | undefined;
  error: ExperimentError | undefined;
}

/** Benchmarks and scenarios are judged after these numbers of rounds. */
const STAGES: readonly number[] = [HUGE.rounds, ...LOOKS.map(({ rounds }) => rounds)];

export const FIRST_LOOK = known(LOOKS[0], 'there is a first look').rounds;

const LAST_LOOK = known(LATE_LOOKS.at(-1), 'there is a last look').rounds;

/** While a metric is open, the number of rounds grows by this factor. Smaller steps would give it more chances to pass by luck. */
const GROWTH = 1.5;

/** The gate stops waiting for a metric after this many rounds without a pair, or after `FIRST_LOOK` if failures explain that. */
const MAX_ROUNDS_WITHOUT_PAIR = 100;

/** Limit on parallel rounds. More would compete for memory and caches. */
const MAX_LANES = 4;

/** Share of the budget that is kept for reruns. */
export const RERUN_SHARE = 0.15;

/** The gate gives up on a benchmark or scenario after this many disturbed rounds in a row: the machine is too busy. */
const MAX_DISTURBANCES = 5;

/** Returns one series per metric, in the order of `experiments`. Series are shorter if the budget ends or the gate is aborted. */
export async function playRounds(experiments: readonly Experiment[], options: PlayOptions): Promise<Series[]> {
  const gate = new RoundKeeper(experiments, options);
  for (const rounds of STAGES) {
    await gate.measureUntil(rounds);
    await gate.confirm();
  }
  while (await gate.extend()) await gate.confirm();
  return gate.series();
}

class RoundKeeper {
  readonly #options: PlayOptions;
  readonly #entries: readonly Entry[];
  readonly #startMs: number;
  #begun = 0;

  constructor(experiments: readonly Experiment[], options: PlayOptions) {
    this.#options = options;
    this.#startMs = options.clock.now();
    this.#entries = experiments.map((experiment) => ({
      experiment,
      rounds: { first: [], rerun: [] },
      milliseconds: 0,
      disturbances: 0,
      disturbed: undefined,
      error: undefined,
    }));
  }

  /** Measures one round of each undecided benchmark or scenario in turn, until each has `rounds` or the budget ends. */
  measureUntil(rounds: number): Promise<void> {
    const open = () => {
      const judged = this.#judged();
      return this.#entries.filter((entry) => isOpen(entry, judged));
    };
    return this.#play(rounds, open, 'first');
  }

  /** Adds rounds for the metrics that are still open. Resolves with whether any round was added. */
  async extend(): Promise<boolean> {
    const open = new Set(this.#options.findOpen?.(this.series()));
    const judged = this.#judged();
    const countRounds = (): number => sum(this.#entries, ({ rounds }) => rounds.first.length + rounds.rerun.length);
    const before = countRounds();
    for (const which of ['rerun', 'first'] as const) {
      const needsRounds = (entry: Entry, metric: Metric, at: number): boolean => {
        const isConfirming = judged.get(metric.id)?.verdict === 'slower';
        return open.has(metric.id) && isConfirming === (which === 'rerun') && canGainPairs(entry, at, which);
      };
      const entries = this.#entries.filter((entry) =>
        entry.experiment.metrics.some((metric, at) => needsRounds(entry, metric, at)),
      );
      // The machine may have become quieter.
      for (const entry of entries) if (entry.rounds.first.length > 0) entry.disturbances = 0;
      const fewest = Math.min(...entries.filter((each) => !isGivenUp(each)).map(({ rounds }) => rounds[which].length));
      const nextLook = LATE_LOOKS.find(({ rounds }) => rounds > fewest)?.rounds ?? Infinity;
      await this.#play(Math.min(nextLook, Math.max(FIRST_LOOK, Math.ceil(GROWTH * fewest))), () => entries, which);
    }
    return countRounds() > before;
  }

  /** Reruns the benchmarks and scenarios that got slower, until each slowdown is confirmed or refuted. */
  async confirm(): Promise<void> {
    const judged = this.#judged();
    for (const entry of this.#entries) {
      const slower = entry.experiment.metrics.flatMap((metric, at) =>
        judged.get(metric.id)?.verdict === 'slower' && !isMemory(metric) ? [at] : [],
      );
      entry.experiment.expectRerun?.(entry.experiment.metrics.filter((_, at) => slower.includes(at)));
      const isPending = () =>
        slower.some((at) => {
          const metric = known(entry.experiment.metrics[at], 'it is one of them');
          if (!isWorthRounds(entry, at, 'rerun')) return false;
          return judgeAlone(metric, worsenings(entry, at, 'rerun')).verdict === 'undecided';
        });
      for (const rounds of STAGES) if (isPending()) await this.#play(rounds, () => [entry], 'rerun');
    }
  }

  series(): Series[] {
    return this.#entries.flatMap((entry) => {
      const { experiment, rounds, milliseconds, error, disturbed } = entry;
      return experiment.metrics.map((metric, at) => {
        const all = [...pairsOf(entry, at, 'first'), ...pairsOf(entry, at, 'rerun')];
        return {
          experiment,
          metric,
          first: pairsOf(entry, at, 'first').map((pair) => logRatio(pair, metric)),
          rerun: pairsOf(entry, at, 'rerun').map((pair) => logRatio(pair, metric)),
          base: all.map(({ base }) => base),
          head: all.map(({ head }) => head),
          seconds: milliseconds / 1_000,
          error: error?.message,
          violated: error instanceof ViolationError,
          idle: error instanceof IdleError,
          disturbed: rounds.first.length === 0 || isGivenUp(entry) ? (disturbed ?? metric.doubt) : metric.doubt,
        };
      });
    });
  }

  async #play(rounds: number, open: () => readonly Entry[], which: RoundKind): Promise<void> {
    const { random, budgetMs, signal, cores } = this.#options;
    let isOver = false;
    for (;;) {
      const entries = open();
      const due = random.shuffle(entries.filter((each) => this.#isDue(each, which, rounds)));
      if (isOver || due.length === 0) return;
      const narrow = which === 'first' ? due.filter(({ experiment }) => experiment.needsOneCore === true) : [];
      // A lane runs rounds on one core. Give each lane at least two benchmarks, or lanes would often wait for each other.
      const lanes = Math.max(1, Math.min(cores.length, availableParallelism(), MAX_LANES, narrow.length >>> 1));
      const play = async (entry: Entry, lane: number | undefined) => {
        const isLate = this.#elapsedMs() > (1 - RERUN_SHARE) * budgetMs;
        isOver ||= signal.aborted || this.#elapsedMs() > budgetMs || (isLate && which === 'first' && this.#mayNeedRerun());
        if (isOver) return;
        const step = `${entry.experiment.id}, ${nameRound(entry.rounds[which].length + 1, which)}`;
        const elapsedMs = this.#elapsedMs();
        this.#options.onProgress({ step, elapsedMs, remainingMs: Math.max(0, budgetMs - elapsedMs) });
        await this.#round(entry, which, lane);
      };
      const together = lanes > 1 ? narrow : [];
      await inLanes(together, lanes, play);
      for (const entry of due) if (!together.includes(entry)) await play(entry, undefined);
    }
  }

  #mayNeedRerun(): boolean {
    return this.#entries.some((entry) =>
      entry.experiment.metrics.some((metric, at) => !isMemory(metric) && looksWorse(metric, worsenings(entry, at, 'first'))),
    );
  }

  #isDue(entry: Entry, which: RoundKind, rounds: number): boolean {
    const { length } = entry.rounds[which];
    // A time that lacks a few rounds would miss its scheduled test, so up to half as many rounds are added for it.
    const isAlmostComplete = (metric: Metric, at: number): boolean => {
      const had = pairsOf(entry, at, which).length;
      return isPrimary(metric) && metric.fewSamples === undefined && had < rounds && 3 * had >= 2 * length;
    };
    return (length < rounds || entry.experiment.metrics.some(isAlmostComplete)) && entry.error === undefined && !isGivenUp(entry);
  }

  async #round(entry: Entry, which: RoundKind, lane: number | undefined): Promise<void> {
    const { clock, signal } = this.#options;
    const startMs = clock.now();
    try {
      entry.rounds[which].push(await entry.experiment.play(which, this.#surroundings(lane)));
      entry.disturbances = 0;
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof DisturbedError) {
        entry.disturbances++;
        entry.disturbed = error.message;
      } else if (error instanceof ExperimentError) entry.error = error;
      else throw error;
    } finally {
      entry.milliseconds += clock.now() - startMs;
    }
  }

  /** Gives a round its own random generator and a core: that of its parallel lane, or else the next core in rotation. */
  #surroundings(lane: number | undefined): Surroundings {
    const round = this.#begun++;
    const { clock, signal, random, cores } = this.#options;
    const coreAt = (place: number) => known(cores[place % cores.length], 'within the cores');
    return {
      clock,
      signal,
      random: random.fork(`round ${round}`),
      core: cores.length === 0 ? undefined : coreAt(lane ?? round),
      spareCore: cores.length < 2 || lane !== undefined ? undefined : coreAt(round + 1),
    };
  }

  #judged(): Map<string, Judgement> {
    return judgeMetrics(
      this.#entries.flatMap((entry) =>
        entry.experiment.metrics.map((metric, at) => ({ metric, worsenings: worsenings(entry, at, 'first') })),
      ),
    );
  }

  #elapsedMs(): number {
    return this.#options.clock.now() - this.#startMs;
  }
}

function nameRound(round: number, which: RoundKind): string {
  const usual = Math.max(...STAGES);
  if (which === 'rerun') return `round ${round} of a rerun to confirm a regression`;
  return round <= usual ? `round ${round} of ${usual}` : `extra round ${round - usual}`;
}

/**
 * Whether a benchmark or scenario needs more rounds: a metric of time is undecided, or another metric is undecided and seems
 * worse.
 */
function isOpen(entry: Entry, judged: ReadonlyMap<string, Judgement>): boolean {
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

/** Whether further rounds can still bring a metric closer to a verdict. */
function canGainPairs(entry: Entry, at: number, which: RoundKind): boolean {
  const rounds = entry.rounds[which];
  const withoutPair = rounds.length - 1 - rounds.findLastIndex((pairs) => pairs[at] !== undefined);
  const limit = entry.experiment.metrics[at]?.doubt === undefined ? MAX_ROUNDS_WITHOUT_PAIR : FIRST_LOOK;
  return withoutPair < limit && pairsOf(entry, at, which).length < LAST_LOOK;
}

/** Once an experiment is clearly worse, only clear slowdowns get all rounds. Other times get ten if they look much worse. */
function isWorthRounds(entry: Entry, at: number, which: RoundKind): boolean {
  const { length } = entry.rounds[which];
  if (entry.experiment.isClearlyWorse !== true || length < HUGE.rounds) return true;
  const [metric, rounds] = [known(entry.experiment.metrics[at], 'it is one of them'), worsenings(entry, at, 'first')];
  return (
    isClearSlowdown(metric, rounds) || (length < FIRST_LOOK && metric.measure === 'time' && highMedianOf(rounds) > HUGE.change)
  );
}

/** Whether the gate must reach a verdict on a metric. Other metrics matter only if they got worse. */
export function isPrimary({ measure, notRequired }: Metric): boolean {
  return measure === 'time' && notRequired === undefined;
}

function isGivenUp({ disturbances }: Entry): boolean {
  return disturbances >= MAX_DISTURBANCES;
}

function pairsOf({ rounds }: Entry, metric: number, which: RoundKind): Pair[] {
  return rounds[which].flatMap((pairs) => pairs[metric] ?? []);
}

function worsenings(entry: Entry, at: number, which: RoundKind): number[] {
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
function logRatio(pair: Pair, { floor = 0, minChangeBytes = 0 }: Metric): number {
  const [base, head] = [Math.max(floor, pair.base), Math.max(floor, pair.head)];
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
