// Makes a benchmark of a trial in virtual time.

import type { CountBenchmark, Counts } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { known } from '../../src/runtime/assert.ts';
import { countOverSeeds, type Trial } from '../../src/simulate/costs/virtual-time.ts';

export interface SeededBenchmark extends CountBenchmark {
  /** spread.ts passes other seeds, to see how far chance moves each count. */
  readonly count: (firstSeed?: number) => Promise<Counts>;
}

export interface TrialPlan {
  readonly name: string;
  /** Default 1. */
  readonly seeds?: number;
  /** Tolerances by the names of the counts. Only these counts are reported. Default: all, with `DEFAULT_TOLERANCE`. */
  readonly judged?: Readonly<Record<string, number>>;
}

const DEFAULT_TOLERANCE = 0.1;

export function countedBenchmark({ name, seeds = 1, judged }: TrialPlan, trial: Trial): SeededBenchmark {
  return {
    name,
    kind: 'count',
    async count(firstSeed) {
      const { operations, counted } = await countOverSeeds(trial, seeds, firstSeed);
      const tolerances = judged ?? Object.fromEntries(Object.keys(counted).map((count) => [count, DEFAULT_TOLERANCE]));
      const reported = Object.keys(tolerances).map((count) => [count, known(counted[count], `${count} is not counted`)] as const);
      return { operations, counted: Object.fromEntries(reported), tolerances };
    },
  };
}
