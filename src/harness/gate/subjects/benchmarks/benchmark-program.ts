// Child process that runs the benchmarks of one tree for the gate. This code comes from the Windtunnel that runs the gate; only
// benchmark files are loaded from the tree.
//
// Started in the project's folder as `node benchmark-program.ts FOLDER [CHECKOUT]`, with an IPC channel. Exits when the channel
// closes. Refuses modules below CHECKOUT (the user's checkout), because they may not match the measured commit.

import { Session } from 'node:inspector/promises';
import { runInNewContext } from 'node:vm';
import { GCProfiler, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { highMedianOf } from '../../../../runtime/median.ts';
import { assert, known, unreachable } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../../runtime/random.ts';
import { batchOf, calibrate, countAwaited, emptySink, MAX_CALLS, primeLoops } from '../../../benchmarks/micro/batch.ts';
import type { Benchmark } from '../../../benchmarks/micro/benchmark.ts';
import { countTwice, doubtOf, failed } from '../../../benchmarks/micro/doubts.ts';
import { watchHelperThreads } from '../../../benchmarks/micro/helper-threads.ts';
import { listFile, loadBenchmark, type LoadedBenchmark, runFile } from '../../../benchmarks/micro/load.ts';
import { OwnTime } from '../../../benchmarks/micro/own-time.ts';
import { getReady, type ReadyBenchmark } from '../../../benchmarks/micro/ready-benchmark.ts';
import {
  type BenchmarkReply,
  type BenchmarkCommand,
  type BenchmarkOutcome,
  type Injected,
  type Sample,
  SLOW_CALL_MS,
} from './benchmark-protocol.ts';
import { injectedWork, unitsPerBatch } from './injection.ts';
import { wasPreempted } from './preemption.ts';

/** Target duration of a sample: long enough that timer interrupts and the messages between samples do not matter. */
const SAMPLE_MS = 3;

const CALIBRATION_MS = 60;

/** Minimum warm-up, measured with `ownTime` because a busy machine may stall the process. */
const WARM_UP_MS = 100;
const LONGEST_WARM_UP_MS = 8 * WARM_UP_MS;

/**
 * Code counts as warmed up when it has stopped getting faster: its latest batches take at least this share of the time that the
 * batches before them took.
 */
const STEADY = 0.97;

const clock = systemClock;
/** A clock that excludes the time in which this thread waited for a CPU. */
const ownTime = new OwnTime(clock);
const folder = known(process.argv[2], 'the folder of the project is the argument');
const checkout = process.argv[3];
// Used only to choose the calls that an injected slowdown of the kind 'tail' makes slow.
const random = new Random(freshSeed());
const never = new AbortController().signal;

let loaded: LoadedBenchmark | undefined;
let helperTimeMs = () => 0;

async function prepare({ file, name, callsOthers }: Extract<BenchmarkCommand, { do: 'prepare' }>): Promise<BenchmarkReply> {
  primeLoops();
  loaded = await loadBenchmark({ project: folder, file, forbidden: checkout, only: callsOthers ? undefined : name }, name);
  return { is: loaded === undefined ? 'missing' : 'prepared' };
}

/** Warms the benchmark up. If `memoryAfter` is above 0, returns the bytes in use after exactly that many calls. */
async function warm(calls: number, injected?: Injected, memoryAfter = 0, minMs = 0): Promise<number | undefined> {
  const startedMs = clock.now();
  const batches: { readonly endMs: number; readonly tookMs: number }[] = [];
  let [left, workedMs] = [memoryAfter, 0];
  let usedBytes: number | undefined;
  do {
    const fromMs = ownTime.now();
    await batchOf(theBenchmark(), left > 0 ? Math.min(left, calls) : calls)();
    if (injected !== undefined) injectedWork(injected.injection, injected.units, calls, random)();
    const tookMs = ownTime.now() - fromMs;
    batches.push({ endMs: (workedMs += tookMs), tookMs });
    if (left > 0 && left <= calls) usedBytes = measureMemory();
    left -= calls;
  } while (left > 0 || clock.now() - startedMs < minMs || (clock.now() - startedMs < LONGEST_WARM_UP_MS && !isWarm(batches)));
  helperTimeMs = watchHelperThreads();
  return usedBytes;
}

const SIZE_ATTEMPTS = 10;

/**
 * Finds the number of calls per sample. Verifies the result of `calibrate`, which may have timed only a few batches on a busy
 * machine.
 */
async function sizeOfSample(): Promise<{ readonly calls: number; readonly sampleMs: number }> {
  const each = theBenchmark();
  const callMs = await timeBatch(1);
  // One slow call may be a rare one.
  if (Math.min(callMs, each.firstCallMs) >= SLOW_CALL_MS) return { calls: 1, sampleMs: callMs };
  await warm(await calibrate(each, ownTime, CALIBRATION_MS / 4, never, SAMPLE_MS));
  let calls = await calibrate(each, ownTime, CALIBRATION_MS, never, SAMPLE_MS);
  let sampleMs = 0;
  for (let attempt = 0; attempt < SIZE_ATTEMPTS; attempt++) {
    const awaitedBefore = countAwaited();
    sampleMs = await timeBatch(calls);
    // A sample without a promise would leave out the slow calls of an operation that returns one only sometimes.
    const awaited = countAwaited() - awaitedBefore;
    const minCalls = awaited === 0 ? 1 : Math.round(calls / awaited);
    if (sampleMs >= SAMPLE_MS / 2 && (sampleMs <= 2 * SAMPLE_MS || calls === minCalls)) break;
    calls = Math.max(minCalls, Math.min(MAX_CALLS, Math.round((calls * SAMPLE_MS) / sampleMs)));
  }
  return { calls, sampleMs };
}

/** Whether the warm-up can end: its minimum time has passed, and its last third was no faster than the third before. */
function isWarm(batches: readonly { readonly endMs: number; readonly tookMs: number }[]): boolean {
  const workedMs = batches.at(-1)?.endMs ?? 0;
  if (workedMs < WARM_UP_MS) return false;
  const within = (from: number, to: number) =>
    batches.flatMap(({ endMs, tookMs }) => (endMs > from * workedMs && endMs <= to * workedMs ? [tookMs] : []));
  const [before, last] = [within(1 / 3, 2 / 3), within(2 / 3, 1)];
  return highMedianOf(last) >= STEADY * highMedianOf(before);
}

async function sample(calls: number, work: (() => void) | undefined): Promise<Sample> {
  const each = theBenchmark();
  const batch = batchOf(each, calls);
  const helpedBeforeMs = helperTimeMs();
  const before = process.resourceUsage();
  const clockStartMs = clock.now();
  const startMs = ownTime.now();
  let timedMs: number | undefined;
  if (each.timeCalls !== undefined) timedMs = await each.timeCalls(calls);
  else {
    // Awaiting a value that is not a promise would cost a turn of the microtask queue.
    const pending = batch();
    if (pending !== undefined) await pending;
  }
  const workStartMs = clock.now();
  work?.();
  const workMs = work === undefined ? 0 : clock.now() - workStartMs;
  const ownMs = ownTime.now() - startMs;
  const clockMs = clock.now() - clockStartMs;
  const after = process.resourceUsage();
  const helpedMs = Math.max(0, helperTimeMs() - helpedBeforeMs);
  // Add the helper threads' CPU time: `ownTime` leaves that time out if the helpers ran while this thread waited for the core.
  const elapsedMs = Math.min(clockMs, ownMs + helpedMs);
  return {
    nanoseconds: ((timedMs === undefined ? elapsedMs : timedMs + workMs) * 1e6) / (calls * each.operationsPerCall),
    // A benchmark that runs a child process gives up its core, which would look like preemption.
    preempted: !each.isProcess && wasPreempted(elapsedMs - helpedMs, before, after),
  };
}

/** Returns the milliseconds that one sample of this many calls takes. */
async function timeBatch(calls: number): Promise<number> {
  return ((await sample(calls, undefined)).nanoseconds * calls * theBenchmark().operationsPerCall) / 1e6;
}

/** Node exposes `gc` only behind a flag. Setting the flag at run time affects only new contexts. */
function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
}

/** Bytes on the heap and in buffers, after garbage collection. */
function measureMemory(): number {
  emptySink();
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** Allocations below this size cannot be measured, because compiling and measuring allocate some tens of KiB themselves. */
const ALLOCATION_NOISE_BYTES = 128 * 1_024;

/** Measures heap growth plus collected bytes. V8's own total moves in steps of 256 KiB. */
async function measureAllocation(calls: number): Promise<number> {
  const each = theBenchmark();
  // A benchmark that times itself may run hooks, whose allocations cannot be separated from those of the calls.
  if (each.timeCalls !== undefined) return ALLOCATION_NOISE_BYTES / calls;
  const batch = batchOf(each, calls);
  const collections = new GCProfiler();
  collections.start();
  const before = getHeapStatistics().used_heap_size;
  await batch();
  let bytes = getHeapStatistics().used_heap_size - before;
  for (const { beforeGC, afterGC } of collections.stop().statistics)
    bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
  return Math.max(bytes, ALLOCATION_NOISE_BYTES) / (calls * each.operationsPerCall);
}

const PROFILE_MS = 500;
const PROFILE_STEP_US = 200;

async function profile(calls: number): Promise<BenchmarkReply> {
  const batch = batchOf(theBenchmark(), calls);
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.setSamplingInterval', { interval: PROFILE_STEP_US });
  await session.post('Profiler.start');
  const startMs = clock.now();
  do await batch();
  while (clock.now() - startMs < PROFILE_MS);
  const { profile: taken } = await session.post('Profiler.stop');
  session.disconnect();
  return { is: 'profiled', profile: taken };
}

async function timeImports(calls: number): Promise<number> {
  if (!('__vitest_worker__' in globalThis)) return 0;
  const overhead = await import('../../../benchmarks/micro/runners/vitest-overhead.ts');
  const each = theBenchmark();
  return (await overhead.timeImports(batchOf(each, calls), ownTime)) / (calls * each.operationsPerCall);
}

async function visitFile(
  { file, names }: { readonly file: string; readonly names: readonly string[] },
  visit: (benchmark: Benchmark) => Promise<BenchmarkOutcome>,
): Promise<BenchmarkReply> {
  const outcomes: Record<string, BenchmarkOutcome> = {};
  await runFile({ project: folder, file, forbidden: checkout }, async (key, offer) => {
    if (!names.includes(key)) return;
    const { benchmark, stop } = await offer.start();
    outcomes[key] = await visit(benchmark).catch((error: unknown) => ({ error: describeFailure(error) }));
    await stop();
  });
  return { is: 'outcomes', outcomes };
}

async function count(benchmark: Benchmark): Promise<BenchmarkOutcome> {
  if (benchmark.kind === 'sized') return {};
  return { counts: await countTwice(benchmark.kind === 'count' ? benchmark : await getReady(benchmark)) };
}

async function measureSized(benchmark: Benchmark, timeBudgetMs: number): Promise<BenchmarkOutcome> {
  if (benchmark.kind !== 'sized') return { error: "it is of the kind 'sized' only in the other commit: give it a new name" };
  const { measureSizes } = await import('../../../benchmarks/micro/sized/measure-sizes.ts');
  return { sized: await measureSizes(benchmark, { timeBudgetMs, now: ownTime.now, clock, signal: never }) };
}

function theBenchmark(): ReadyBenchmark {
  assert(loaded !== undefined, 'it was prepared');
  return loaded.benchmark;
}

async function carryOut(command: BenchmarkCommand): Promise<BenchmarkReply> {
  switch (command.do) {
    case 'list':
      return {
        is: 'listed',
        listing: await listFile({ project: folder, file: command.file, forbidden: checkout }, command.filter),
      };
    case 'exercise': {
      const { exercise } = await import('../../trees/exercise.ts');
      const place = { project: folder, file: command.file, forbidden: checkout };
      return { is: 'exercised', ...(await exercise(place, command, ownTime)) };
    }
    case 'prepare':
      return prepare(command);
    case 'calibrate':
      return { is: 'calibrated', ...(await sizeOfSample()) };
    case 'warm':
      return { is: 'warm', usedBytes: await warm(command.calls, command.injected, command.memoryAfter, command.minMs) };
    case 'check-work': {
      await warm(command.calls);
      const { nanoseconds } = await sample(command.calls, undefined);
      const kind = countAwaited() > 0 ? 'async' : theBenchmark().kind;
      const doubt = doubtOf({ ...theBenchmark(), kind }, nanoseconds, clock);
      return { is: 'checked-work', nanoseconds, isAsync: kind === 'async', ...(doubt !== undefined && { doubt }) };
    }
    case 'count':
      return visitFile(command, count);
    case 'measure-sizes':
      primeLoops();
      return visitFile(command, (benchmark) => measureSized(benchmark, command.timeBudgetMs));
    case 'time-imports':
      return { is: 'timed-imports', nanoseconds: await timeImports(command.calls) };
    case 'calibrate-injection': {
      const { injection, calls } = command;
      const units = await unitsPerBatch(injection, () => timeBatch(calls), ownTime);
      return { is: 'calibrated-injection', units };
    }
    case 'sample': {
      const { calls, injected } = command;
      const work = injected && injectedWork(injected.injection, injected.units, calls, random);
      return { is: 'sampled', sample: await sample(calls, work) };
    }
    case 'measure-memory':
      return { is: 'memory', usedBytes: measureMemory() };
    case 'measure-allocation':
      return { is: 'allocated', bytes: await measureAllocation(command.calls) };
    case 'profile':
      return profile(command.calls);
    case 'close':
      emptySink();
      await loaded?.close();
      return { is: 'closed' };
    default:
      return unreachable(command);
  }
}

function describeFailure(error: unknown): string {
  return failed('', error).error ?? 'no reason given';
}

// A file of benchmarks, or its runner, may replace `process.send` and `process.exit`.
const send = process.send?.bind(process);
const exit = process.exit.bind(process);

function answer(message: BenchmarkReply, then: () => void = () => {}): void {
  send?.(message, then);
}

process.on('message', (command: BenchmarkCommand) => {
  carryOut(command).then(
    (message) => answer(message, command.do === 'close' ? () => exit(0) : undefined),
    (error: unknown) => answer({ is: 'failed', error: describeFailure(error) }),
  );
});
process.on('disconnect', () => exit(0));
