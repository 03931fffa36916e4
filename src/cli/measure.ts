// Starts the run of `bench`, `run`, `micro`, `http` and `grpc`, and prints it in the terminal. Provides the parts that need
// gate/, which run/ may not import.

import { systemClock } from '../runtime/clock.ts';
import type { Plan } from '../harness/run/plan/plan.ts';
import { runPlan } from '../harness/run/plan/run-plan.ts';
import { createTerminalDisplay, type TerminalOptions } from '../harness/run/display/terminal-display.ts';
import type { CommandLine } from './command.ts';
import { recordCommand } from './recorded-command.ts';

/** A plan as the flags of a command describe it. */
export interface CommandPlan extends Omit<Plan, 'countInstructions' | 'measureObserverCost'>, TerminalOptions {
  /** Whether to count each microbenchmark's CPU instructions, in addition to timing it. */
  readonly instructions?: boolean;
  /** Number of rounds for measuring the cost of tracing. If absent, that cost is not measured. */
  readonly observerRounds?: number;
}

/** Resolves with the exit code. Throws the errors of `runPlan`. */
export async function measure(
  invocation: { readonly line?: CommandLine },
  { isVerbose, isQuiet, summaryMode, instructions = false, observerRounds: rounds, ...plan }: CommandPlan,
): Promise<number> {
  const { micro, seed } = plan;
  const counting = instructions ? await import('./count-microbenchmarks.ts') : undefined;
  const observing = rounds === undefined ? undefined : await import('../harness/gate/observer-cost/observer-cost.ts');
  return runPlan(
    {
      ...plan,
      command: recordCommand(invocation),
      countInstructions:
        counting && micro
          ? (timed, { signal, onStep }) => counting.countMicrobenchmarks(timed, micro, signal, onStep)
          : undefined,
      measureObserverCost:
        observing && rounds !== undefined
          ? (context) => observing.measureObserverCost({ ...context, rounds, seed, clock: systemClock })
          : undefined,
    },
    createTerminalDisplay({ isVerbose, isQuiet, summaryMode }),
  );
}
