// Finds how long a benchmark needs to reach its final speed. The gate's short warm-up suffices for two versions of one program,
// which are equally cold. Two libraries or two versions of Node warm up differently, and would be ranked by that.

import { medianOf } from '../../../../runtime/median.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { Surroundings } from '../../../compare/rounds/experiment.ts';
import { BenchmarkProcess } from './benchmark-process.ts';
import { SLOW_CALL_MS } from './benchmark-protocol.ts';
import { both } from './benchmarks.ts';
import { type BenchmarkPair, placeOfSide, type Side } from './paired-round.ts';

/** Length of the trial. A parser of Markdown needed 1.3 s to get three times as fast as after 100 ms. */
const TRIAL_MS = 3_000;
/** The trial is judged in this many parts, so that single samples decide nothing. */
const PARTS = 12;
/** A part counts as warm if it is at most this many times as slow as the fastest one. */
const WARM_FACTOR = 1.1;

/** Returns the pair with the warm-up that its slower starter needs. @throws BenchmarkProcessError, or the signal's reason */
export async function withWarmUp(pair: BenchmarkPair, surroundings: Surroundings): Promise<BenchmarkPair> {
  const { core, spareCore } = surroundings;
  const measure = async (side: Side, on: number | undefined): Promise<number> => {
    const { file, name = pair.name, calls, sampleMs } = pair[side];
    // One such call is longer than any warm-up.
    if (sampleMs >= SLOW_CALL_MS) return 0;
    await using cleanup = new AsyncDisposableStack();
    const process = new BenchmarkProcess({ ...surroundings, ...placeOfSide(pair.projects, side), core: on });
    cleanup.defer(() => process.close());
    await process.ask({ do: 'prepare', file, name, callsOthers: pair.callsOthers }, 'prepared');
    const samplesMs: number[] = [];
    const endMs = surroundings.clock.now() + TRIAL_MS;
    while (surroundings.clock.now() < endMs) {
      const { sample } = await process.ask({ do: 'sample', calls }, 'sampled');
      samplesMs.push((sample.nanoseconds * calls) / 1e6);
    }
    return findWarmUpMs(samplesMs);
  };
  const needed = await both(measure('base', core), () => measure('head', spareCore ?? core), spareCore !== undefined);
  return { ...pair, warmUpMs: Math.max(...needed) };
}

/** Returns the time before the first part of a trial that is nearly as fast as its best part. @param samplesMs of equal work */
export function findWarmUpMs(samplesMs: readonly number[]): number {
  const partLength = Math.ceil(samplesMs.length / PARTS);
  const medians: number[] = [];
  for (let at = 0; at < samplesMs.length; at += partLength) medians.push(medianOf(samplesMs.slice(at, at + partLength)));
  const limit = WARM_FACTOR * Math.min(...medians);
  const coldParts = medians.findIndex((median) => median <= limit);
  return sum(samplesMs.slice(0, coldParts * partLength));
}
