// Runs the benchmarks of a file without timing them, so that the gate can see which files and functions they use (see affected.ts).

import { subscribe } from 'node:diagnostics_channel';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { type Batch, batchOf, calibrate } from '../../benchmarks/micro/batch.ts';
import { type BenchmarkFile, runFile } from '../../benchmarks/micro/load.ts';
import { isLoadingModule } from '../../benchmarks/micro/runners/module-hooks.ts';
import { andThen, NO_BENCHMARK, type Started } from '../../benchmarks/micro/runners/offers.ts';
import { getReady } from '../../benchmarks/micro/ready-benchmark.ts';
import { checkSizes, startState } from '../../benchmarks/micro/sized/ready-state.ts';
import { CallCoverage, type CalledFunctions } from './call-coverage.ts';

/** A benchmark runs as long and as often as in a round, so it reaches the files that a measurement would reach. */
const EXERCISE_MS = 300;
const MIN_CALLS = 16;

/** Slow calls end after this time, however few they are. */
const MAX_EXERCISE_MS = 1_000;

/** The time in a quick gate, and for a sized benchmark, whose set-up has already taken it to its limit. */
const BRIEF_MS = 25;

export interface ExercisedBenchmark {
  readonly key: string;
  /** Functions that its set-up and its first call ran. */
  readonly setUp: CalledFunctions;
  /** Functions that its further calls ran in `elapsedMs`. */
  readonly calls: CalledFunctions;
  readonly elapsedMs: number;
  /** Functions that those calls did not run, but may run now and then. */
  readonly nearby: CalledFunctions;
  /** Time of its fastest call, slowed by the counting. 0 if the clock cannot tell. */
  readonly callMs: number;
  /** Whether another thread or process may have worked for it. Their functions cannot be seen. */
  readonly hasHelpers: boolean;
}

export interface Exercised {
  /** Functions that ran while the file was loaded and its suite was prepared. */
  readonly prepared: CalledFunctions;
  /** The JavaScript that ran for each module of interest, by its real path. */
  readonly scripts: Readonly<Record<string, string>>;
  /** The benchmarks that ran, in order. One of the kind 'process' is left out, because its tools may have caches. So is one that throws. */
  readonly benchmarks: readonly ExercisedBenchmark[];
  /** Paths that were used in ways that need not set an access time, such as a test for existence. */
  readonly probed: readonly string[];
  /** Files and folders that were copied or moved whole. */
  readonly copied: readonly string[];
}

/**
 * Nothing may be timed in this process afterwards.
 * @param wanted the keys of the benchmarks, and the real paths of the modules whose functions are of interest
 * @throws what the file throws, or what a benchmark throws if none has run
 */
export async function exercise(
  place: BenchmarkFile,
  wanted: { readonly names: readonly string[]; readonly modules: readonly string[]; readonly isBrief: boolean },
  clock: Pick<Clock, 'now'>,
): Promise<Exercised> {
  const probed = watchCalls(['exists', 'access', 'stat', 'lstat']);
  const copied = watchCalls(['copyFile', 'cp', 'link', 'rename']);
  const hasHelpers = watchHelpers();
  const coverage = new CallCoverage(wanted.modules);
  await coverage.start();
  const never = new AbortController().signal;
  const benchmarks: ExercisedBenchmark[] = [];
  let prepared: CalledFunctions | undefined;
  const run = async (key: string, { benchmark }: Started) => {
    if (benchmark.kind === 'process') return;
    await using cleanup = new AsyncDisposableStack();
    const isSized = benchmark.kind === 'sized';
    const ready = isSized ? await startState(benchmark, checkSizes(benchmark)[1], cleanup) : await getReady(benchmark);
    if ('count' in ready) await ready.count?.();
    const { called: setUp } = await coverage.take();
    const startMs = clock.now();
    const callMs = await timeFastestCall(batchOf(ready, 1), isSized ? 0 : MIN_CALLS, clock);
    const restMs = (isSized || wanted.isBrief ? BRIEF_MS : EXERCISE_MS) - (clock.now() - startMs);
    if (restMs > 0) await calibrate(ready, clock, restMs, never);
    const elapsedMs = clock.now() - startMs;
    await cleanup.disposeAsync();
    const taken = await coverage.take();
    benchmarks.push({ key, setUp, calls: taken.called, elapsedMs, nearby: taken.findNearby(), callMs, hasHelpers: hasHelpers() });
  };
  const errors: unknown[] = [];
  // The runner's own calls would count for the set-up of the next benchmark.
  await runFile({ ...place, only: NO_BENCHMARK }, async (key, offer) => {
    if (!wanted.names.includes(key)) return;
    prepared ??= (await coverage.take()).called;
    const started = await offer.start();
    // What a failed benchmark has called counts for the set-up of the next one, which may use its results.
    await andThen(run(key, started), started.stop).catch((error: unknown) => errors.push(error));
  });
  if (benchmarks.length === 0 && errors.length > 0) throw errors[0];
  return { prepared: prepared ?? {}, scripts: coverage.listScripts(), benchmarks, probed: [...probed], copied: [...copied] };
}

async function timeFastestCall(call: Batch, calls: number, clock: Pick<Clock, 'now'>): Promise<number> {
  const endMs = clock.now() + MAX_EXERCISE_MS;
  const timesMs: number[] = [];
  while (timesMs.length < calls && clock.now() < endMs) {
    const startMs = clock.now();
    await call();
    timesMs.push(clock.now() - startMs);
  }
  return timesMs.length === 0 ? 0 : Math.min(...timesMs);
}

/** Returns a function that says whether a thread or a child process has been started so far. Its results may still be in use. */
function watchHelpers(): () => boolean {
  let hasStarted = false;
  // The thread of a compiler such as esbuild runs none of the project's code.
  const note = (): void => void (hasStarted ||= !isLoadingModule());
  subscribe('worker_threads', note);
  subscribe('child_process', note);
  // Programs that run synchronously are not announced.
  const programs = process.getBuiltinModule('node:child_process') as unknown as Record<string, () => unknown>;
  for (const name of ['spawnSync', 'execSync', 'execFileSync'])
    programs[name] = new Proxy(known(programs[name], name), {
      apply(real, self, args: unknown[]): unknown {
        note();
        return Reflect.apply(real, self, args);
      },
    });
  syncBuiltinESMExports();
  return () => hasStarted;
}

/** Returns a set that collects the first argument of these functions of node:fs, in all their forms. */
function watchCalls(names: readonly string[]): Set<string> {
  const paths = new Set<string>();
  const watcher: ProxyHandler<() => unknown> = {
    apply(real, self, args: unknown[]): unknown {
      const [path] = args;
      paths.add(resolve(path instanceof URL ? fileURLToPath(path) : String(path)));
      return Reflect.apply(real, self, args);
    },
  };
  for (const owner of [fs, fs.promises] as unknown as Record<string, (() => unknown) | undefined>[])
    for (const name of names.flatMap((each) => [each, `${each}Sync`]))
      if (owner[name] !== undefined) owner[name] = new Proxy(owner[name], watcher);
  syncBuiltinESMExports();
  return paths;
}
