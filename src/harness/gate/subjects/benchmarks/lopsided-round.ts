// Plays a short round for a benchmark that has become very slow. The usual round would take minutes to show what one call shows.

import type { Pair, Surroundings } from '../../../compare/rounds/experiment.ts';
import { BenchmarkProcess } from './benchmark-process.ts';
import { SLOW_CALL_MS } from './benchmark-protocol.ts';
import { both } from './benchmarks.ts';
import { type BenchmarkPair, placeOfSide, type Side } from './paired-round.ts';

/** Neither a cold process nor a busy machine explains this factor. */
const MIN_FACTOR = 10;

/** A benchmark that has become faster may pay for that with memory, so it gets the usual rounds if they can end in time. */
export function isLopsided({ base, head }: BenchmarkPair): boolean {
  const factor = head.sampleMs / head.calls / (base.sampleMs / base.calls);
  return factor >= MIN_FACTOR || (1 / factor >= MIN_FACTOR && base.sampleMs >= SLOW_CALL_MS);
}

/**
 * Takes one sample of each side in a fresh process, in nanoseconds per operation. Memory is not measured.
 * @throws BenchmarkProcessError, or the signal's reason
 */
export async function playLopsidedRound(pair: BenchmarkPair, surroundings: Surroundings): Promise<Pair> {
  const { projects, callsOthers } = pair;
  const { random, spareCore } = surroundings;
  const measure = async (side: Side, core: number | undefined): Promise<number> => {
    await using cleanup = new AsyncDisposableStack();
    const process = new BenchmarkProcess({ ...surroundings, ...placeOfSide(projects, side), core });
    cleanup.defer(() => process.close());
    const { file, name = pair.name, calls, sampleMs, injected } = pair[side];
    await process.ask({ do: 'prepare', file, name, callsOthers }, 'prepared');
    if (sampleMs < SLOW_CALL_MS) await process.ask({ do: 'warm', calls, minMs: pair.warmUpMs }, 'warm');
    return (await process.ask({ do: 'sample', calls, ...(injected && { injected }) }, 'sampled')).sample.nanoseconds;
  };
  // Each side gets each core by chance, so that a busy core cannot always slow down HEAD.
  const [baseCore, headCore] = random.shuffle([surroundings.core, spareCore ?? surroundings.core]);
  const [base, head] = await both(measure('base', baseCore), () => measure('head', headCore), spareCore !== undefined);
  return { base, head };
}
