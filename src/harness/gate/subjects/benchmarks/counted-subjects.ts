// Judges benchmarks by their CPU instruction counts instead of their times.

import { known } from '../../../../runtime/assert.ts';
import { inLanes } from '../../../../runtime/lanes.ts';
import { HARMLESS } from '../../../compare/rounds/gate-rule.ts';
import { COUNT_SEEDS, type CountJudgement, judgeInstructions } from '../../../compare/figures/instructions.ts';
import { countingLanes, countInstructions } from '../../../benchmarks/micro/instructions/count.ts';
import type { InstructionCount } from '../../../benchmarks/micro/instructions/protocol.ts';
import type { GateRow, InstructionsRow } from '../../../result/documents/rows.ts';
import type { BenchmarkExperiment } from './benchmark-experiment.ts';
import { ExperimentError, IdleError } from '../../../compare/rounds/experiment.ts';
import { type Side, SIDES } from './paired-round.ts';
import type { PlayOptions } from '../../../compare/rounds/play-rounds.ts';
import { nameBenchmarkRow, withoutValues } from './benchmark-rows.ts';

export interface CountedSides extends Readonly<Record<Side, readonly number[]>> {
  readonly judgement: CountJudgement;
}

/**
 * Counts the instructions of BASE and HEAD with the first seed. Uses the other seeds only if the counts differ or were not
 * steady.
 * @throws the error of `count`, after both sides have ended
 */
export async function countSides(
  count: (side: Side, seed: number) => Promise<InstructionCount>,
  leastChange: number | undefined,
): Promise<CountedSides> {
  const sides: Record<Side, number[]> = { base: [], head: [] };
  const judge = () => judgeInstructions(sides.base, sides.head, leastChange);
  for (const seed of COUNT_SEEDS) {
    const counts = await inLanes(SIDES, SIDES.length, (side) => count(side, seed));
    for (const [at, side] of SIDES.entries()) sides[side].push(known(counts[at], 'each is counted').perOperation);
    if (sides.base.length === 1 && counts.every(({ isSteady }) => isSteady) && judge().verdict === 'same') break;
  }
  return { ...sides, judgement: judge() };
}

type Options = Pick<PlayOptions, 'budgetMs' | 'random' | 'clock' | 'signal' | 'onProgress'>;

/**
 * Counts and judges each synchronous benchmark. A benchmark is 'undecided' if the budget ends or the gate is aborted before it
 * has been counted.
 */
export async function countSubjects(benchmarks: readonly BenchmarkExperiment[], options: Options): Promise<GateRow[]> {
  const { clock, onProgress } = options;
  const startMs = clock.now();
  const over = new AbortController();
  const cancel = clock.schedule(options.budgetMs, () => over.abort(new Error('the time budget is used up')));
  const signal = AbortSignal.any([options.signal, over.signal]);
  try {
    const subjects = await inLanes(benchmarks, Math.ceil(countingLanes() / SIDES.length), async (benchmark) => {
      const step = `counting ${benchmark.id}, ${benchmarks.indexOf(benchmark) + 1} of ${benchmarks.length}`;
      if (!signal.aborted) onProgress({ step, elapsedMs: clock.now() - startMs, remainingMs: undefined });
      const row = await countBenchmark(benchmark, { ...options, signal }).catch((error: unknown) => {
        const by = options.signal.aborted ? 'the interruption' : 'the budget';
        if (signal.aborted)
          return withoutValues(benchmark.id, { verdict: 'undecided', reason: `cut short by ${by} before it was counted` });
        if (!(error instanceof ExperimentError)) throw error;
        return withoutValues(benchmark.id, { verdict: error instanceof IdleError ? 'same' : 'failed', reason: error.message });
      });
      return row === undefined ? [] : [{ ...row, ...(benchmark.edited && { edited: true as const }) }];
    });
    return subjects.flat();
  } finally {
    cancel();
  }
}

const WORDS = { more: 'slower', fewer: 'faster', same: 'same', undecided: 'undecided' } as const;

/**
 * Counts and judges one benchmark. Returns undefined if a side is asynchronous.
 * @throws ExperimentError, or the signal's reason
 */
async function countBenchmark(
  benchmark: BenchmarkExperiment,
  { clock, signal, random }: Options,
): Promise<InstructionsRow | undefined> {
  signal.throwIfAborted();
  const startMs = clock.now();
  const sides = await benchmark.countable({ clock, signal, random, core: undefined });
  if (sides === undefined) return undefined;
  const { base, head, judgement } = await countSides(async (side, seed) => {
    const answer = await countInstructions(sides[side], { seed, clock, signal });
    if (answer.is === 'counted') return answer;
    throw new ExperimentError(
      `in ${side}: ${answer.is === 'failed' ? answer.error : 'the benchmark is sometimes synchronous and sometimes asynchronous'}`,
    );
  }, benchmark.leastChange);
  const { verdict, ratios, change, reason } = judgement;
  return {
    type: 'instructions',
    ...nameBenchmarkRow(benchmark.id),
    measure: 'instructions',
    unit: 'instructions',
    better: 'lower',
    verdict: WORDS[verdict],
    ...(reason !== undefined && { reason }),
    ...(verdict === 'undecided' && Math.max(...ratios) <= HARMLESS && { harmless: true }),
    base: known(base[0], 'BASE was counted'),
    head: known(head[0], 'HEAD was counted'),
    rounds: [...ratios],
    ratio: Math.exp(change),
    seconds: (clock.now() - startMs) / 1_000,
  };
}
