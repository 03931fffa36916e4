// Measures one benchmark with tinybench. A sample is a batch of about 2 ms, because the time of a single call would include
// reading the clock. A time budget limits the number of samples, because tinybench keeps them all in memory. tinybench reports
// throughput as the mean of reciprocals, so this file computes medians from the raw samples instead.

import { Bench, type Task } from 'tinybench';
import { getHeapStatistics } from 'node:v8';
import type { Clock } from '../../../runtime/clock.ts';
import { abortable } from '../../../runtime/wait.ts';
import type { Microbenchmark } from '../../result/schema.ts';
import { type Batch, batchOf, calibrate, countAwaited, emptySink } from './batch.ts';
import type { Benchmark } from './benchmark.ts';
import { countTwice, doubtOf, failed } from './doubts.ts';
import { type CheckedSample, checkSpeed, findQuietMs } from './quiet-time.ts';
import { getReady, isTimed, type ReadyBenchmark } from './ready-benchmark.ts';
import { measureSizes } from './sized/measure-sizes.ts';
import { summarise } from './statistics.ts';
import type { BenchmarkWarmer } from './warm-up.ts';

/** Share of the time budget for the warm-up, in which V8 compiles the code and the batch size is found. */
const WARM_UP_SHARE = 0.25;

/** Minimum number of samples for a 95 % interval of the median. */
const MIN_SAMPLES = 6;

/** Counting, and building a state, take a fixed amount of work however busy the machine is. They get this multiple of the time limit. */
const FIXED_WORK_FACTOR = 6;

/** V8 counts allocations in buffers of this size. */
const ALLOCATION_STEP_BYTES = 256 * 1_024;

export interface MeasureOptions {
  /** Time for warm-up and samples. A slower operation is still sampled 6 times. */
  readonly timeBudgetMs: number;
  /** Timeout after which the benchmark fails. */
  readonly timeLimitMs: number;
  readonly clock: Clock;
  /** Clock for samples, in milliseconds. Default: `clock`. */
  readonly now?: (() => number) | undefined;
  /** Default: the only warm-up is a quarter of the time budget. */
  readonly warmer?: BenchmarkWarmer | undefined;
  readonly signal: AbortSignal;
}

/** Measures a benchmark. A failure gives a result with status 'failed'. Resolves with undefined if the signal is aborted. */
export async function measure(id: string, benchmark: Benchmark, options: MeasureOptions): Promise<Microbenchmark | undefined> {
  const { clock, signal } = options;
  const timeLimitMs = options.timeLimitMs * (isTimed(benchmark) ? 1 : FIXED_WORK_FACTOR);
  // This controller also stops tinybench's loop, which would otherwise go on beside the next benchmark.
  const stop = new AbortController();
  const onAbort = () => stop.abort(signal.reason);
  signal.addEventListener('abort', onAbort, { once: true });
  const cancel = clock.schedule(timeLimitMs, () =>
    stop.abort(
      new Error(
        `the benchmark did not finish within ${timeLimitMs} ms. Make one call do less work, and look for a promise that never settles`,
      ),
    ),
  );
  try {
    if (signal.aborted) return undefined;
    if (benchmark.kind === 'count') {
      const counts = await abortable(countTwice(benchmark), stop.signal);
      return { id, status: 'ok', samples: 0, operationsPerSample: 0, counts };
    }
    if (benchmark.kind === 'sized') {
      const { timeBudgetMs, now = () => clock.now() } = options;
      const sized = await abortable(measureSizes(benchmark, { timeBudgetMs, now, clock, signal: stop.signal }), stop.signal);
      return { id, status: 'ok', samples: 0, operationsPerSample: 0, sized };
    }
    return await abortable(measureUntil(id, benchmark, options, stop.signal), stop.signal);
  } catch (error) {
    return signal.aborted ? undefined : failed(id, error);
  } finally {
    cancel();
    signal.removeEventListener('abort', onAbort);
    stop.abort();
    emptySink();
  }
}

async function measureUntil(
  id: string,
  declared: Benchmark,
  { timeBudgetMs, clock, now = () => clock.now(), warmer }: MeasureOptions,
  signal: AbortSignal,
): Promise<Microbenchmark> {
  const benchmark = await getReady(declared);
  const awaitedBefore = countAwaited();
  const isWarm = await warmer?.warmUp(benchmark, signal);
  const calls = await calibrate(benchmark, clock, timeBudgetMs * WARM_UP_SHARE, signal);
  const { samplesMs, checked, allocatedBytes } = await sample(
    benchmark,
    calls,
    timeBudgetMs * (1 - WARM_UP_SHARE),
    { clock, now },
    signal,
  );
  const operationsPerSample = calls * benchmark.operationsPerCall;
  const nanoseconds = summarise(samplesMs.map((ms) => (ms * 1e6) / operationsPerSample));
  const kind = countAwaited() > awaitedBefore ? 'async' : benchmark.kind;
  const doubt = doubtOf({ ...benchmark, kind }, nanoseconds.median, clock);
  if (doubt !== undefined) return { id, status: 'idle', error: doubt, samples: samplesMs.length, operationsPerSample };
  const counts = await countTwice(benchmark);
  // The allocations of hooks cannot be separated from those of the calls.
  const heapBytesPerOperation =
    benchmark.timeCalls === undefined ? heapBytes(allocatedBytes, samplesMs.length * operationsPerSample) : undefined;
  return {
    id,
    status: 'ok',
    nanoseconds,
    quietTimes: [(findQuietMs(checked) * 1e6) / operationsPerSample],
    ...(isWarm === false && { unsettled: 'warming up' }),
    samples: samplesMs.length,
    operationsPerSample,
    operationsPerSecond: 1e9 / nanoseconds.median,
    ...(heapBytesPerOperation === undefined ? {} : { heapBytesPerOperation }),
    ...(counts === undefined ? {} : { counts }),
  };
}

interface Sampled {
  readonly samplesMs: readonly number[];
  readonly checked: readonly CheckedSample[];
  readonly allocatedBytes: number;
}

/** Samples a synchronous operation without a pause. Begins again, asynchronously, if a call returns a promise. */
async function sample(
  benchmark: ReadyBenchmark,
  calls: number,
  budgetMs: number,
  { clock, now }: { readonly clock: Clock; readonly now: () => number },
  signal: AbortSignal,
): Promise<Sampled> {
  const allocated = { before: 0, after: 0 };
  const bench = new Bench({
    time: budgetMs,
    iterations: MIN_SAMPLES,
    // Calibration has already warmed the operation up. These iterations only warm up tinybench's own loop.
    warmupTime: 0,
    warmupIterations: 2,
    now,
    retainSamples: true,
    signal,
  });
  // tinybench sorts its samples, so their order and the machine's speed around them are kept here.
  let checked: CheckedSample[] = [];
  let lastCheckMs = 0;
  const record = (startMs: number, ownMs?: number) => {
    const costMs = now() - startMs;
    const checkMs = checkSpeed(clock);
    checked.push({ ms: ownMs ?? costMs, checkMs: Math.max(lastCheckMs, checkMs) });
    lastCheckMs = checkMs;
    return { overriddenDuration: ownMs ?? costMs, overriddenIterationCost: costMs };
  };
  const batch = batchOf(benchmark, calls);
  let unawaited: ReturnType<Batch>;
  const timeSync = () => {
    const startMs = now();
    unawaited = batch();
    if (unawaited !== undefined) throw new Error('a synchronous run cannot wait for a promise');
    return record(startMs);
  };
  const timeAsync = async () => {
    const startMs = now();
    if (benchmark.timeCalls !== undefined) return record(startMs, await benchmark.timeCalls(calls));
    await batch();
    return record(startMs);
  };
  bench.add('batch', benchmark.kind === 'async' ? timeAsync : timeSync, {
    async: benchmark.kind === 'async',
    beforeAll() {
      checked = [];
      allocated.before = getHeapStatistics().total_allocated_bytes;
    },
    afterAll: () => void (allocated.after = getHeapStatistics().total_allocated_bytes),
  });
  const [task] = benchmark.kind === 'async' ? await bench.run() : bench.runSync();
  if (unawaited !== undefined) {
    await unawaited;
    return sample({ ...benchmark, kind: 'async' }, calls, budgetMs, { clock, now }, signal);
  }
  return { samplesMs: samplesOf(task), checked, allocatedBytes: allocated.after - allocated.before };
}

/** Returns the samples in milliseconds. tinybench shows a failure only in the state of the task. */
function samplesOf(task: Task | undefined): readonly number[] {
  const result = task?.result;
  if (result?.state === 'errored') throw result.error;
  const samples = result?.state === 'completed' ? result.latency.samples : undefined;
  if (samples === undefined) throw new Error(`tinybench measured nothing: the task is ${result?.state ?? 'missing'}`);
  return samples;
}

/** Returns the heap bytes per operation, or undefined if the allocation is too small for the resolution of V8's counter. */
function heapBytes(allocatedBytes: number, operations: number): number | undefined {
  const perOperation = Math.max(0, allocatedBytes) / operations;
  const uncertainty = ALLOCATION_STEP_BYTES / operations;
  return uncertainty <= Math.max(1, perOperation / 10) ? Math.round(perOperation) : undefined;
}
