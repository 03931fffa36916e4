// Measures a benchmark of the kind 'sized': its CPU time at both sizes, its memory, its leak and its longest stall.
//
// Noise only ever adds to these figures, and so does whatever happens once, such as compiling or the filling of a cache. There are
// therefore two passes, and each figure is the lower of the two.

import type { Clock } from '../../../../runtime/clock.ts';
import { medianOf } from '../../../../runtime/median.ts';
import { yieldToEventLoop } from '../../../../runtime/yield-to-event-loop.ts';
import type { SizedResult } from '../../../result/parts/sized-benchmarks.ts';
import { batchOf } from '../batch.ts';
import type { SizedBenchmark } from '../benchmark.ts';
import { watchCpuTime } from './cpu-time.ts';
import { measureLiveBytes } from './live-bytes.ts';
import { findLongestStall } from './longest-stall.ts';
import { checkSizes, type ReadyState, startState } from './ready-state.ts';

const PASSES = 2;

/** A pass times this many pairs of batches, one at each size. Fewer pairs suffice if single calls use up its time. */
const MAX_PAIRS = 4;

/** Shares of the time budget: for the warm-up of one size, for one batch, and for one search for stalls. */
const WARM_UP_SHARE = 0.1;
const BATCH_SHARE = 0.035;
const STALL_SHARE = 0.12;

/** Type feedback and the engine's own tables grow by up to this much in a pass of code that keeps nothing. */
const NOISE_BYTES = 384 * 1_024;

export interface SizesOptions {
  /** Time for all calls, without `start` and garbage collections. Slow calls take longer, because each pass needs some. */
  readonly timeBudgetMs: number;
  /** Returns milliseconds without this thread's waits for a CPU. */
  readonly now: () => number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

interface WarmState extends ReadyState {
  /** The latest estimate. A first call may be far slower than the later ones. */
  callMs: number;
}

/** CPU time of one operation at both sizes, in nanoseconds. */
interface CpuPair {
  readonly small: number;
  readonly limit: number;
}

interface Pass {
  readonly pairs: readonly CpuPair[];
  readonly stallMs: number;
  readonly operations: number;
  /** Growth of the memory in use, divided by the operations. */
  readonly leakBytes: number;
}

/** @throws what the benchmark throws; TypeError or RangeError for an invalid benchmark; the signal's reason */
export async function measureSizes(benchmark: SizedBenchmark, options: SizesOptions): Promise<SizedResult> {
  const [smallSize, limitSize] = checkSizes(benchmark);
  await using cleanup = new AsyncDisposableStack();
  const small = await warmUp(await startState(benchmark, smallSize, cleanup), options);
  const bytesWithoutLimit = await measureLiveBytes();
  const limit = await warmUp(await startState(benchmark, limitSize, cleanup), options);
  let liveBytes = await measureLiveBytes();
  const heldBytes = Math.max(0, liveBytes - bytesWithoutLimit);
  const passes: Pass[] = [];
  while (passes.length < PASSES) {
    const played = await playPass(small, limit, options);
    const bytesBefore = liveBytes;
    liveBytes = await measureLiveBytes();
    passes.push({ ...played, leakBytes: Math.max(0, liveBytes - bytesBefore) / played.operations });
  }
  const pairs = passes.flatMap((pass) => pass.pairs);
  return {
    sizes: [smallSize, limitSize],
    cpuNanoseconds: [Math.min(...pairs.map((pair) => pair.small)), Math.min(...pairs.map((pair) => pair.limit))],
    growth: medianOf(pairs.map((pair) => pair.limit / pair.small)),
    heldBytes,
    leakBytes: Math.min(...passes.map((pass) => pass.leakBytes)),
    leakResolutionBytes: NOISE_BYTES / Math.min(...passes.map((pass) => pass.operations)),
    stallMs: Math.min(...passes.map((pass) => pass.stallMs)),
  };
}

async function warmUp(state: ReadyState, { timeBudgetMs, now, signal }: SizesOptions): Promise<WarmState> {
  const endMs = now() + WARM_UP_SHARE * timeBudgetMs;
  let callMs = state.firstCallMs;
  // The first call may have used up the time.
  for (let calls = 1; now() + calls * callMs < endMs; calls *= 2) {
    const startMs = now();
    await batchOf(state, calls)();
    callMs = (now() - startMs) / calls;
    await yieldToEventLoop(signal);
  }
  return { ...state, callMs };
}

async function playPass(small: WarmState, limit: WarmState, options: SizesOptions): Promise<Omit<Pass, 'leakBytes'>> {
  const { timeBudgetMs, now, signal } = options;
  const batchMs = BATCH_SHARE * timeBudgetMs;
  const timeCpu = watchCpuTime();
  let operations = 0;
  const timeBatch = async (state: WarmState): Promise<number> => {
    await yieldToEventLoop(signal);
    const calls = Math.max(1, Math.round(batchMs / state.callMs));
    const startMs = now();
    const cpuMs = await timeCpu(batchOf(state, calls));
    // A batch of microseconds predicts a longer one badly, so the next has at most ten times the calls.
    state.callMs = Math.max(now() - startMs, batchMs / 10) / calls;
    operations += calls * state.operationsPerCall;
    return Math.max(1, 1e6 * cpuMs) / (calls * state.operationsPerCall);
  };
  const endMs = now() + 2 * MAX_PAIRS * batchMs;
  const pairs: CpuPair[] = [];
  do pairs.push({ small: await timeBatch(small), limit: await timeBatch(limit) });
  while (pairs.length < MAX_PAIRS && now() < endMs);
  const stall = await findLongestStall(limit, STALL_SHARE * timeBudgetMs, options);
  return { pairs, stallMs: stall.longestMs, operations: operations + stall.calls * limit.operationsPerCall };
}
