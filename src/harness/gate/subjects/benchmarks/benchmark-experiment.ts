// Adapts a microbenchmark to the gate's `Experiment` interface. In each round, a process of BASE and a process of HEAD take samples
// in turn (see paired-round.ts).

import { assert } from '../../../../runtime/assert.ts';
import { medianOf } from '../../../../runtime/median.ts';
import type { CountedBenchmark } from '../../../benchmarks/micro/instructions/protocol.ts';
import { type CommonBenchmark, type PreparedBenchmark, prepareBenchmark } from './benchmarks.ts';
import type { Experiment, Metric, Pair, RoundKind, Surroundings } from '../../../compare/rounds/experiment.ts';
import { isLopsided, playLopsidedRound } from './lopsided-round.ts';
import { type PairedRound, type PairedSamples, playPairedRound, type Projects, type Side } from './paired-round.ts';
import { meanOf } from '../../../../runtime/sum.ts';
import type { Injection } from './injection.ts';
import { profileBenchmark, type ProfiledBenchmark } from './profile.ts';
import { StallWatch } from './stall-watch.ts';
import { withWarmUp } from './warm-up-length.ts';
import { nameBenchmarkRow } from './benchmark-rows.ts';

export interface BenchmarkExperimentOptions {
  readonly projects: Projects;
  readonly injection: Injection | undefined;
  /** ln of the smallest time ratio that counts as a change. Default: `MIN_CHANGE`. */
  readonly leastChange?: number | undefined;
  /** See `Experiment`. */
  readonly trialRatio?: number | undefined;
  /** Whether the rounds warm up for as long as a trial needs to reach the final speed. */
  readonly warmsUpFully?: boolean;
  /** Receives the samples of every round, so that they can be judged in other ways. */
  readonly onRound?: (which: RoundKind, samples: PairedSamples) => void;
}

interface Figure extends Metric {
  readonly of: (round: PairedRound, side: 'base' | 'head') => number;
}

/**
 * Returns a benchmark's metrics, the median time first. The mean reveals rare slow calls, and memory shows what a speedup may
 * have cost. Noisier metrics need a larger change to count.
 */
function figuresOf(id: string, leastChange: number | undefined): readonly Figure[] {
  const lower = { better: 'lower' } as const;
  const name = (figure: string) => ({ id: nameBenchmarkRow(id, figure).id, label: { experiment: id, figure } });
  return [
    {
      ...name(''),
      measure: 'time',
      unit: 'ns',
      ...lower,
      ...(leastChange !== undefined && { leastChange }),
      of: ({ samples }, side) => medianOf(samples[side]),
    },
    {
      ...name('mean'),
      measure: 'mean',
      unit: 'ns',
      ...lower,
      leastChange: Math.max(Math.log(1.15), leastChange ?? 0),
      of: ({ samples }, side) => meanOf(samples[side]),
    },
    {
      ...name('allocated'),
      measure: 'allocated',
      unit: 'bytes',
      ...lower,
      leastChange: Math.log(1.1),
      of: ({ memory }, side) => memory[side].allocatedBytes,
    },
    {
      ...name('memory once prepared'),
      measure: 'prepared',
      unit: 'bytes',
      ...lower,
      leastChange: Math.log(1.1),
      of: ({ memory }, side) => memory[side].preparedBytes,
    },
    {
      ...name('memory after the run'),
      measure: 'retained',
      unit: 'bytes',
      ...lower,
      leastChange: Math.log(1.1),
      of: ({ memory }, side) => memory[side].finalBytes,
    },
  ];
}

export class BenchmarkExperiment implements Experiment {
  readonly kind = 'microbenchmark';
  readonly needsOneCore = true;
  readonly id: string;
  readonly metrics: readonly Metric[];
  readonly edited: boolean;
  readonly leastChange: number | undefined;
  readonly trialRatio: number | undefined;
  readonly #figures: readonly Figure[];
  readonly #benchmark: CommonBenchmark;
  readonly #options: BenchmarkExperimentOptions;
  readonly #stalls = new StallWatch();
  #prepared: PreparedBenchmark | undefined;

  constructor(benchmark: CommonBenchmark, options: BenchmarkExperimentOptions) {
    this.id = benchmark.id;
    this.edited = benchmark.edited;
    this.leastChange = options.leastChange;
    this.trialRatio = options.trialRatio;
    this.#figures = figuresOf(benchmark.id, options.leastChange);
    this.metrics = this.#figures.map((each) =>
      each.measure === 'time' ? each : { ...each, question: { topic: 'benchmark', name: this.id, figure: each.measure } },
    );
    this.#benchmark = benchmark;
    this.#options = options;
  }

  get details(): NonNullable<Experiment['details']> {
    return { ...(this.edited && { edited: true }), ...(this.#prepared && { callsPerSample: this.#prepared.pair.head.calls }) };
  }

  /** See `PreparedBenchmark`. 0 before the first round. */
  get importShare(): number {
    return this.#prepared?.importShare ?? 0;
  }

  /**
   * Profiles both sides. Resolves with undefined before the first round.
   * @throws BenchmarkProcessError, or the signal's reason
   */
  async profile(
    medians: Readonly<Record<'base' | 'head', number>>,
    surroundings: Surroundings,
  ): Promise<ProfiledBenchmark | undefined> {
    return this.#prepared && profileBenchmark(this.#prepared.pair, medians, surroundings);
  }

  /**
   * Returns each side's benchmark for instruction counting, or undefined if a side is asynchronous.
   * @throws as `play` does
   */
  async countable(surroundings: Surroundings): Promise<Record<Side, CountedBenchmark> | undefined> {
    const { projects, injection } = this.#options;
    const { id, files, names } = this.#benchmark;
    const prepared = await prepareBenchmark(this.#benchmark, projects, injection, surroundings);
    // An asynchronous benchmark is timed later. Discard this calibration, which ran while valgrind loaded the machine.
    if (prepared.isAsync) return undefined;
    this.#prepared = prepared;
    const of = (side: Side) => ({
      project: projects[side],
      file: files[side],
      name: names?.[side] ?? id.slice(id.indexOf('/') + 1),
      checkout: projects.checkout,
    });
    return { base: of('base'), head: { ...of('head'), extraShare: injection?.share } };
  }

  async play(which: RoundKind, surroundings: Surroundings): Promise<readonly (Pair | undefined)[]> {
    const { onRound } = this.#options;
    this.#prepared ??= await this.#prepare(surroundings);
    if (isLopsided(this.#prepared.pair)) return [await playLopsidedRound(this.#prepared.pair, surroundings)];
    const round = await playPairedRound(this.#prepared.pair, surroundings, this.#stalls.samplingMs);
    this.#stalls.record(round.samples);
    onRound?.(which, round.samples);
    return this.#figures.map(({ id, of }) => {
      const pair = { base: of(round, 'base'), head: of(round, 'head') };
      assert(Math.min(pair.base, pair.head) > 0, `${id} was nothing`);
      return pair;
    });
  }

  async #prepare(surroundings: Surroundings): Promise<PreparedBenchmark> {
    const { projects, injection, warmsUpFully = false } = this.#options;
    const prepared = await prepareBenchmark(this.#benchmark, projects, injection, surroundings);
    return warmsUpFully ? { ...prepared, pair: await withWarmUp(prepared.pair, surroundings) } : prepared;
  }
}
