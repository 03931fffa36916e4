// Schema of what `windtunnel gate --validate` records: every sample, so that the verdicts can be computed again later.

import { z } from 'zod';
import { environment } from '../schema.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const VALIDATION_VERSION = 1;

const samples = z.array(z.number().positive());
const round = z.strictObject({ base: samples, head: samples }).describe('Nanoseconds per operation, in their order');
export type ValidationRound = z.infer<typeof round>;

const injection = z.strictObject({ kind: z.enum(['work', 'allocation', 'tail']), share: z.number().positive() });

const benchmark = z.strictObject({
  id: z.string(),
  injected: injection.optional().describe('The slowdown that was injected into HEAD. Absent: it is the same code as BASE'),
  first: z.array(round),
  rerun: z.array(round),
  seconds: z.number().min(0),
});
export type ValidationBenchmark = z.infer<typeof benchmark>;

const validationGate = z.strictObject({
  condition: z.string(),
  seed: z.int().min(0),
  startedAt: z.string(),
  benchmarks: z.array(benchmark),
});
export type ValidationGate = z.infer<typeof validationGate>;

export const validationSchema = z.strictObject({
  schema: z.literal('windtunnel-gate-validation'),
  schemaVersion: z.literal(VALIDATION_VERSION),
  rule: z
    .strictObject({
      looks: z.array(z.strictObject({ rounds: z.int(), share: z.number() })),
      changeLevel: z.number(),
      sameLevel: z.number(),
      leastChange: z.number(),
      closely: z.number(),
      agreement: z
        .strictObject({ gain: z.number(), centre: z.number() })
        .optional()
        .describe('Absent: a benchmark could be called the same only at the planned interim analyses'),
    })
    .describe('The rules for judging, written before anything was measured'),
  startedAt: z.string(),
  environment,
  commit: z.string().describe('Of BASE and of HEAD'),
  seed: z.int().min(0),
  gates: z.array(validationGate),
});
export type Validation = z.infer<typeof validationSchema>;

type ValidationWord = 'slower' | 'faster' | 'same' | 'undecided';

/** Simpler statistical methods with which the gate is compared. They decide from the first rounds only. */
export const CONTROLS = ['single ratio over 5 %', 'Mann-Whitney on raw samples', 'like benchstat'] as const;
export type Control = (typeof CONTROLS)[number];

/** Results for one group of benchmarks, such as 'the same code, quiet' or 'work 5 %'. It is one row of the validation table. */
export interface ValidationRow {
  readonly name: string;
  readonly isSame: boolean;
  readonly benchmarks: number;
  readonly words: Readonly<Record<ValidationWord, number>>;
  /** Mean time for a benchmark. */
  readonly seconds: number;
  /**
   * For each control method, the number of benchmarks that it reported as changed. With an injected slowdown, only changes in
   * that direction count. Without an injected slowdown, changes in both directions count.
   */
  readonly controls: Readonly<Record<Control, number>>;
}

export interface ValidationSummary {
  readonly rows: readonly ValidationRow[];
  /** Unchanged benchmarks that were called slower or faster. */
  readonly alarms: Rate;
  readonly alarmedGates: Rate;
  readonly swapped: SwappedSides;
}

/** The gate's false alarm rate on identical code, estimated by randomly swapping BASE and HEAD in measured gates. */
export interface SwappedSides {
  readonly draws: number;
  /**
   * Share of benchmarks with a false alarm, from 0 to 1. `gates` is the share of gates with a false alarm. Both are NaN if there
   * were no gates.
   */
  readonly benchmarks: number;
  readonly gates: number;
}

export interface Rate {
  readonly count: number;
  readonly of: number;
  /** Upper end of the 95 % interval. */
  readonly below: number;
}
