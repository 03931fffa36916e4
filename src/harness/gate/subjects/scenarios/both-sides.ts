// Runs work on the sides of a scenario, and names the side that fails.

import { errorMessage } from '../../../../runtime/error-message.ts';
import { awaitAll } from '../../../../runtime/wait.ts';
import { ExperimentError, type Surroundings } from '../../../compare/rounds/experiment.ts';
import type { Side } from '../benchmarks/paired-round.ts';

/** Awaits the work of one side. @throws ExperimentError that names the side; the signal's reason when aborted */
export async function blaming<T>(side: Side, { signal }: Surroundings, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof ExperimentError) throw error;
    throw new ExperimentError(`${side.toUpperCase()}: ${errorMessage(error)}`, { cause: error });
  }
}

/** Runs `work` on both sides at once. Rejects like `blaming`. */
export async function onBothSides<Given, Result>(
  sides: ReadonlyMap<Side, Given>,
  surroundings: Surroundings,
  work: (given: Given, index: number) => Promise<Result>,
): Promise<Map<Side, Result>> {
  const all = [...sides].map(async ([side, given], at) => [side, await blaming(side, surroundings, work(given, at))] as const);
  // Let both end before an error stops the systems.
  return new Map(await awaitAll(all));
}
