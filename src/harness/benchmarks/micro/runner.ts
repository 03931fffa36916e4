// Runs suites one after another. A failure becomes a failed entry of the results, and never affects
// other benchmarks.

import { setImmediate } from 'node:timers';
import type { Clock } from '../../../runtime/clock.ts';
import { systemClock } from '../../../runtime/clock.ts';
import type { Microbenchmark, Speed, ThreadUse } from '../../result/schema.ts';
import { primeLoops } from './batch.ts';
import type { Benchmark, PreparedSuite, Suite } from './benchmark.ts';
import { failed } from './doubts.ts';
import { measure } from './measure.ts';
import { slugOf } from './names.ts';
import { primeSpeedCheck } from './quiet-time.ts';
import { isTimed } from './ready-benchmark.ts';
import type { BenchmarkWarmer } from './warm-up.ts';

export interface MicroProgress {
  /** 'suite/name' of the benchmark that begins (without `result`) or has ended. */
  readonly id: string;
  /** Index of the suite, from 0. */
  readonly suiteIndex: number;
  readonly suiteCount: number;
  /** Index among the suite's benchmarks that pass the filter, from 0. */
  readonly benchmarkIndex: number;
  readonly benchmarkCount: number;
  readonly result?: Microbenchmark;
}

export interface LeftOut {
  readonly id: string;
  /** False for a benchmark that is only counted or sized. */
  readonly isTimed: boolean;
}

export interface MicroOptions {
  /** Milliseconds for warm-up and samples of each benchmark, above 0. Default: 500. */
  readonly timeBudgetMs?: number;
  /** Timeout for each benchmark. Default: 10,000 ms, or 20 budgets if that is more. */
  readonly timeLimitMs?: number;
  /** Text that 'suite/name' contains, or an expression that matches it. Default: all. */
  readonly filter?: string | RegExp;
  readonly clock?: Clock;
  /** Clock for samples, in milliseconds. Default: `clock`. */
  readonly now?: () => number;
  /** Measures the speed of the machine, before and after each benchmark. */
  readonly speedNow?: () => Speed;
  /** Returns a function that reports how this thread spent its time since the call. */
  readonly watchThread?: () => () => ThreadUse | undefined;
  readonly warmer?: BenchmarkWarmer | undefined;
  /** If present, only a suite's first benchmark with a time is measured, and this function receives all its other ones. */
  readonly onLeftOut?: ((benchmark: LeftOut) => void) | undefined;
  readonly onProgress?: (progress: MicroProgress) => void;
  /** Ends the run. Finished benchmarks are returned. */
  readonly signal?: AbortSignal;
}

/**
 * Measures every benchmark that passes the filter. A failure gives a result with status 'failed'. Failures of 'suite/prepare' and
 * 'suite/close' are reported too, even if these ids do not pass the filter.
 * @throws RangeError for a bad time budget
 */
export async function runSuites(suites: readonly Suite[], options: MicroOptions = {}): Promise<Microbenchmark[]> {
  const { timeBudgetMs = 500, clock = systemClock, signal = new AbortController().signal } = options;
  if (!(timeBudgetMs > 0 && timeBudgetMs < Infinity)) throw new RangeError(`timeBudgetMs must be > 0, not ${timeBudgetMs}`);
  const { timeLimitMs = chooseTimeLimitMs(timeBudgetMs), now, warmer } = options;
  primeLoops();
  primeSpeedCheck();
  const results: Microbenchmark[] = [];
  for (const [suiteIndex, suite] of suites.entries()) {
    if (signal.aborted) break;
    await withPrepared(suite, results, async (prepared) => {
      const wanted = selected(suite, prepared, options.filter, results);
      const benchmarks = options.onLeftOut === undefined ? wanted : wanted.filter(isTimed).slice(0, 1);
      for (const each of wanted)
        if (!benchmarks.includes(each)) options.onLeftOut?.({ id: makeBenchmarkId(suite, each), isTimed: isTimed(each) });
      let after: Speed | undefined;
      for (const [benchmarkIndex, benchmark] of benchmarks.entries()) {
        const id = makeBenchmarkId(suite, benchmark);
        const place = { id, suiteIndex, suiteCount: suites.length, benchmarkIndex, benchmarkCount: benchmarks.length };
        options.onProgress?.(place);
        await turnEventLoop();
        const before = after ?? options.speedNow?.();
        const threadUse = options.watchThread?.();
        const measured = await measure(id, benchmark, { timeBudgetMs, timeLimitMs, clock, now, warmer, signal });
        // An interruption also stops a benchmark's programs, which is no failure of the benchmark.
        if (measured === undefined || (signal.aborted && measured.error !== undefined)) return;
        const thread = threadUse?.();
        after = options.speedNow?.();
        const result = {
          ...measured,
          ...describeGroup(benchmark),
          ...(before && after && { speed: between(before, after) }),
          ...(thread && { thread }),
        };
        results.push(result);
        options.onProgress?.({ ...place, result });
      }
    });
  }
  return results;
}

function describeGroup(benchmark: Benchmark): Pick<Microbenchmark, 'group'> {
  if (!('group' in benchmark) || benchmark.group === undefined) return {};
  return { group: { name: benchmark.group, unit: benchmark.kind === 'process' ? 'process' : 'operation' } };
}

export function chooseTimeLimitMs(timeBudgetMs: number): number {
  return Math.max(10_000, 20 * timeBudgetMs);
}

/**
 * Number of event loop turns between benchmarks. The live page needs three turns to serve a request: one to accept it, one to
 * read it and one to respond.
 */
const TURNS = 5;

/** Yields to the event loop, which synchronous benchmarks block, so that Ctrl-C and the live page are handled. */
async function turnEventLoop(): Promise<void> {
  for (let turn = 0; turn < TURNS; turn++) await new Promise((resolve) => setImmediate(resolve));
}

function between(before: Speed, after: Speed): Speed {
  const mean = (kernel: keyof Speed) => Math.sqrt(before[kernel] * after[kernel]);
  return {
    arithmetic: mean('arithmetic'),
    allocation: mean('allocation'),
    memory: mean('memory'),
    systemCall: mean('systemCall'),
  };
}

async function withPrepared(suite: Suite, results: Microbenchmark[], use: (prepared: PreparedSuite) => Promise<void>) {
  let prepared: PreparedSuite;
  try {
    prepared = await suite.prepare();
  } catch (error) {
    results.push(failed(`${suite.name}/prepare`, error));
    return;
  }
  try {
    await use(prepared);
  } finally {
    try {
      await prepared.close?.();
    } catch (error) {
      results.push(failed(`${suite.name}/close`, error));
    }
  }
}

/** Returns the benchmarks that pass the filter. Invalid or duplicate names become failed results, because names are ids. */
function selected(
  suite: Suite,
  { benchmarks }: PreparedSuite,
  filter: MicroOptions['filter'],
  results: Microbenchmark[],
): Benchmark[] {
  const names = new Set<string>();
  return benchmarks.filter((benchmark) => {
    const id = makeBenchmarkId(suite, benchmark);
    if (names.has(benchmark.name)) {
      results.push(failed(id, new Error(`the suite has two benchmarks with the same name: rename one`)));
      return false;
    }
    names.add(benchmark.name);
    if (slugOf(benchmark.name) !== benchmark.name) {
      results.push(failed(id, new Error(`a benchmark's name must be lower case words joined with '-', not '${benchmark.name}'`)));
      return false;
    }
    if ('group' in benchmark && benchmark.group !== undefined && typeof benchmark.group !== 'string') {
      results.push(failed(id, new Error(`a benchmark's group must be a string, not a value of type ${typeof benchmark.group}`)));
      return false;
    }
    // Use search(), because test() is stateful on a global regular expression.
    return filter === undefined || (typeof filter === 'string' ? id.includes(filter) : id.search(filter) >= 0);
  });
}

function makeBenchmarkId(suite: Suite, benchmark: Benchmark): string {
  return `${suite.name}/${benchmark.name}`;
}
