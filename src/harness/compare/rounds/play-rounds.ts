// Measures rounds of every experiment (a benchmark, scenario or command) until each metric can be judged, and reruns slowdowns, all
// within a time budget.
//
// Experiments take turns, one round each. The rounds of an experiment are thus minutes apart, and a busy minute affects only one of
// them. When the budget ends, all experiments have about the same number of rounds.
//
// A benchmark whose rounds so far are clearly worse is a suspect, and gets the next rounds until it has a verdict or looks innocent.
// That changes only the order of rounds, and not the numbers of rounds at which the rule tests. Once a regression fails the gate,
// benchmarks and commands get no more rounds.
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
import { makeDeadline } from './deadline.ts';
import {
  type Experiment,
  ExperimentError,
  DisturbedError,
  IdleError,
  isMemory,
  type Metric,
  type RoundKind,
  ViolationError,
  type Surroundings,
} from './experiment.ts';
import { type Judgement, LATE_LOOKS } from './gate-rule.ts';
import {
  canGainPairs,
  compareUrgency,
  type Entry,
  FIRST_LOOK,
  isGivenUp,
  isOpen,
  isPrimary,
  isSuspect,
  isWorthRounds,
  judgeAlone,
  judgeMetrics,
  LAST_STAGE,
  logRatio,
  looksWorse,
  pairsOf,
  STAGES,
  worsenings,
} from './round-needs.ts';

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
  /** Whether a regression fails the gate, whatever further rounds would show. Default: never. */
  readonly isDecided?: (series: readonly Series[]) => boolean;
  /** Asked after each round. If it returns true, no experiment gets another round. Default: never. */
  readonly isEnough?: ((series: readonly Series[]) => boolean) | undefined;
  /**
   * Set if other rounds with other processes test the same slowdown, as those of a bisection do. Benchmarks and commands then get
   * no rerun. Scenarios do, because all their first rounds share the luck of two systems.
   */
  readonly isRepeatedElsewhere?: boolean;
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
  /** Whether measuring stopped because a regression had decided the gate. */
  readonly isStopped?: boolean;
  /** Whether a slowdown counts without a rerun. */
  readonly skipsRerun?: boolean;
}

/** While a metric is open, the number of rounds grows by this factor. Smaller steps would give it more chances to pass by luck. */
const GROWTH = 1.5;

/** Limit on parallel rounds. More would compete for memory and caches. */
const MAX_LANES = 4;

/** Share of the budget that is kept for reruns. */
export const RERUN_SHARE = 0.15;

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
  #isDecided = false;
  #isEnough = false;
  /** Whether the end of the budget has cut a round short. */
  #hasRunOut = false;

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
  async measureUntil(rounds: number): Promise<void> {
    const open = () => {
      const judged = this.#judged();
      return this.#entries.filter((entry) => isOpen(entry, judged));
    };
    while (await this.#play(rounds, open, 'first', () => this.#findSuspect() !== undefined)) await this.#followSuspect();
  }

  /** Gives the worst suspect one round, and confirms its slowdown if that round has shown one. */
  async #followSuspect(): Promise<void> {
    const suspect = this.#findSuspect();
    if (suspect === undefined) return;
    await this.#play(suspect.rounds.first.length + 1, () => [suspect], 'first');
    if (STAGES.includes(suspect.rounds.first.length)) await this.confirm([suspect]);
  }

  #findSuspect(): Entry | undefined {
    const suspects = this.#entries
      .filter((entry) => entry.experiment.kind === 'microbenchmark' && this.#isDue(entry, 'first', LAST_STAGE))
      .flatMap((entry) =>
        entry.experiment.metrics.map((metric, at) => ({ entry, metric, rounds: worsenings(entry, at, 'first') })),
      )
      .filter(({ metric, rounds }) => isSuspect(metric, rounds));
    if (suspects.length === 0 || this.#isOver('first')) return undefined;
    const judged = this.#judged();
    const open = suspects.filter(({ metric }) => judged.get(metric.id)?.verdict === 'undecided');
    return open.sort((a, b) => highMedianOf(b.rounds) - highMedianOf(a.rounds))[0]?.entry;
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
  async confirm(entries = this.#entries): Promise<void> {
    const judged = this.#judged();
    for (const entry of entries) {
      const slower = entry.experiment.metrics.flatMap((metric, at) =>
        judged.get(metric.id)?.verdict === 'slower' && !isMemory(metric) && !this.#skipsRerun(entry) ? [at] : [],
      );
      entry.experiment.expectRerun?.(entry.experiment.metrics.filter((_, at) => slower.includes(at)));
      const isPending = () =>
        slower.some((at) => {
          const metric = known(entry.experiment.metrics[at], 'it is one of them');
          if (!isWorthRounds(entry, at, 'rerun')) return false;
          return judgeAlone(metric, worsenings(entry, at, 'rerun')).verdict === 'undecided';
        });
      for (const rounds of STAGES) if (isPending()) await this.#play(rounds, () => [entry], 'rerun');
      if (entry.experiment.metrics.some(({ id }) => judged.get(id)?.verdict === 'slower'))
        this.#isDecided ||= this.#options.isDecided?.(this.series()) === true;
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
          isStopped: this.#isStopped(entry),
          skipsRerun: this.#skipsRerun(entry),
        };
      });
    });
  }

  /** Resolves with true if `pauses` has ended the rounds. */
  async #play(rounds: number, open: () => readonly Entry[], which: RoundKind, pauses = (): boolean => false): Promise<boolean> {
    const { random, budgetMs, cores } = this.#options;
    let isOver = false;
    for (;;) {
      if (pauses()) return true;
      const entries = open();
      const due = random.shuffle(entries.filter((each) => this.#isDue(each, which, rounds))).toSorted(compareUrgency);
      if (isOver || due.length === 0) return false;
      const narrow = which === 'first' ? due.filter(({ experiment }) => experiment.needsOneCore === true) : [];
      // A lane runs rounds on one core. Give each lane at least two benchmarks, or lanes would often wait for each other.
      const lanes = Math.max(1, Math.min(cores.length, availableParallelism(), MAX_LANES, narrow.length >>> 1));
      const play = async (entry: Entry, lane: number | undefined) => {
        isOver ||= this.#isOver(which);
        if (isOver || pauses()) return;
        const step = `${entry.experiment.id}, ${nameRound(entry.rounds[which].length + 1, which)}`;
        const elapsedMs = this.#elapsedMs();
        this.#options.onProgress({ step, elapsedMs, remainingMs: Math.max(0, budgetMs - elapsedMs) });
        await this.#round(entry, which, lane);
        this.#isEnough ||= this.#options.isEnough?.(this.series()) === true;
      };
      const together = lanes > 1 ? narrow : [];
      await inLanes(together, lanes, play);
      for (const entry of due) if (!together.includes(entry)) await play(entry, undefined);
    }
  }

  #isOver(which: RoundKind): boolean {
    const { budgetMs, signal } = this.#options;
    if (this.#isEnough) return true;
    const isLate = this.#elapsedMs() > (1 - RERUN_SHARE) * budgetMs;
    return (
      signal.aborted || this.#elapsedMs() > budgetMs || this.#hasRunOut || (isLate && which === 'first' && this.#mayNeedRerun())
    );
  }

  #isStopped({ experiment }: Entry): boolean {
    return this.#isDecided && experiment.kind !== 'scenario';
  }

  #skipsRerun({ experiment }: Entry): boolean {
    return this.#options.isRepeatedElsewhere === true && experiment.kind !== 'scenario';
  }

  #mayNeedRerun(): boolean {
    return this.#entries.some((entry) =>
      entry.experiment.metrics.some((metric, at) => !isMemory(metric) && looksWorse(metric, worsenings(entry, at, 'first'))),
    );
  }

  #isDue(entry: Entry, which: RoundKind, rounds: number): boolean {
    if (this.#isStopped(entry)) return false;
    const { length } = entry.rounds[which];
    // A time that lacks a few rounds would miss its scheduled test, so up to half as many rounds are added for it.
    const isAlmostComplete = (metric: Metric, at: number): boolean => {
      const had = pairsOf(entry, at, which).length;
      return isPrimary(metric) && metric.fewSamples === undefined && had < rounds && 3 * had >= 2 * length;
    };
    return (length < rounds || entry.experiment.metrics.some(isAlmostComplete)) && entry.error === undefined && !isGivenUp(entry);
  }

  async #round(entry: Entry, which: RoundKind, lane: number | undefined): Promise<void> {
    const { clock, budgetMs } = this.#options;
    const startMs = clock.now();
    // The round of a scenario has a fixed length, and its systems are still needed afterwards.
    const limitMs = entry.experiment.kind === 'scenario' ? Infinity : budgetMs - this.#elapsedMs();
    using deadline = makeDeadline(clock, limitMs, this.#options.signal);
    const signal = limitMs === Infinity ? this.#options.signal : deadline.signal;
    try {
      entry.rounds[which].push(await entry.experiment.play(which, this.#surroundings(lane, signal)));
      entry.disturbances = 0;
    } catch (error) {
      this.#hasRunOut ||= signal.aborted;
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
  #surroundings(lane: number | undefined, signal: AbortSignal): Surroundings {
    const round = this.#begun++;
    const { clock, random, cores } = this.#options;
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
  if (which === 'rerun') return `round ${round} of a rerun to confirm a regression`;
  return round <= LAST_STAGE ? `round ${round} of ${LAST_STAGE}` : `extra round ${round - LAST_STAGE}`;
}
