// `micro --instructions`: adds counted instructions to benchmarks that have been timed.

import { systemClock } from '../runtime/clock.ts';
import { inLanes } from '../runtime/lanes.ts';
import { Random } from '../runtime/random.ts';
import { COUNT_SEEDS } from '../harness/compare/figures/instructions.ts';
import { listBenchmarks, type Selection } from '../harness/gate/subjects/benchmarks/benchmarks.ts';
import { countingLanes, countInstructions } from '../harness/benchmarks/micro/instructions/count.ts';
import { serveVitest } from '../harness/benchmarks/micro/runners/vitest-servers.ts';
import type { Microbenchmark } from '../harness/result/schema.ts';

const NOT_SYNCHRONOUS = 'only synchronous functions can be counted';

/**
 * Counts the instructions of each timed benchmark. Each benchmark gets `instructions` or `notCounted`, or is marked as failed.
 */
export async function countMicrobenchmarks(
  timed: readonly Microbenchmark[],
  selection: Selection,
  signal: AbortSignal,
  onStep: (step: string) => void,
): Promise<Microbenchmark[]> {
  const project = process.cwd();
  const clock = systemClock;
  await using cleanup = new AsyncDisposableStack();
  cleanup.use(serveVitest(signal));
  const results = timed.map((each) => (each.status === 'ok' ? { ...each, notCounted: 'the run was interrupted' } : each));
  try {
    const { both } = await listBenchmarks({ base: project, head: project }, selection, {
      clock,
      signal,
      random: new Random(0),
      core: undefined,
    });
    const count = async (result: Microbenchmark): Promise<Microbenchmark> => {
      const { id } = result;
      const found = both.find((each) => each.id === id);
      if (found === undefined) return { ...result, notCounted: NOT_SYNCHRONOUS };
      if (found.isCountOnly) return result;
      onStep(`counting the instructions of ${id}`);
      const benchmark = { project, file: found.files.head, name: found.names?.head ?? id.slice(id.indexOf('/') + 1) };
      const instructions: number[] = [];
      for (const seed of COUNT_SEEDS) {
        const answer = await countInstructions(benchmark, { seed, clock, signal });
        if (answer.is === 'asynchronous') return { ...result, notCounted: NOT_SYNCHRONOUS };
        if (answer.is === 'failed') return { ...result, status: 'failed', error: `while counting: ${answer.error}` };
        instructions.push(answer.perOperation);
      }
      return { ...result, instructions };
    };
    await inLanes([...timed.entries()], countingLanes(), async ([at, result]) => {
      if (result.status === 'ok') results[at] = await count(result);
    });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return results;
}
