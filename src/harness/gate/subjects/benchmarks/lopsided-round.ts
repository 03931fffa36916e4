// Plays a short round for a benchmark that has become very slow. The usual round would take minutes to show what one call shows.

import type { Pair, Surroundings } from '../../../compare/rounds/experiment.ts';
import { BenchmarkProcess } from './benchmark-process.ts';
import { SLOW_CALL_MS } from './benchmark-protocol.ts';
import { type BenchmarkPair, type Side, SIDES } from './paired-round.ts';

/** Neither a cold process nor a busy machine explains this factor. */
const MIN_FACTOR = 10;

/** Shorter samples make the usual round quick enough. */
const MIN_SAMPLE_MS = 50;

export function isLopsided({ base, head }: BenchmarkPair): boolean {
  const factor = head.sampleMs / head.calls / (base.sampleMs / base.calls);
  return Math.max(base.sampleMs, head.sampleMs) >= MIN_SAMPLE_MS && Math.max(factor, 1 / factor) >= MIN_FACTOR;
}

/**
 * Takes one sample of each side in a fresh process, in nanoseconds per operation. Memory is not measured.
 * @throws BenchmarkProcessError, or the signal's reason
 */
export async function playLopsidedRound(pair: BenchmarkPair, surroundings: Surroundings): Promise<Pair> {
  const { projects, callsOthers } = pair;
  const times: Record<Side, number> = { base: 0, head: 0 };
  for (const side of surroundings.random.shuffle(SIDES)) {
    await using cleanup = new AsyncDisposableStack();
    const process = new BenchmarkProcess({ ...surroundings, side, folder: projects[side], checkout: projects.checkout });
    cleanup.defer(() => process.close());
    const { file, name = pair.name, calls, sampleMs } = pair[side];
    await process.ask({ do: 'prepare', file, name, callsOthers }, 'prepared');
    if (sampleMs < SLOW_CALL_MS) await process.ask({ do: 'warm', calls }, 'warm');
    times[side] = (await process.ask({ do: 'sample', calls }, 'sampled')).sample.nanoseconds;
  }
  return times;
}
