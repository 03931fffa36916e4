// Runs a benchmark until V8 has compiled it, and it has stopped getting faster.

import type { Clock } from '../../../runtime/clock.ts';
import { batchOf } from './batch.ts';
import type { ReadyBenchmark } from './ready-benchmark.ts';

const WINDOW_MS = 15;
/** A benchmark is warm after this many calm windows in a row. */
const CALM_WINDOWS = 2;
/** A window is not calm if it beats the best one so far by this share. */
const MIN_GAIN = 0.1;
/** Nor is it calm if V8's background threads ran for this share of it. They also collect garbage, so the share is not 0. */
const MAX_COMPILING = 0.25;
/** Extra time budgets for a new process. Its first benchmark compiles the code that the whole suite shares. */
const FIRST_BUDGETS = 8;

export interface WarmUpClocks {
  readonly clock: Pick<Clock, 'now'>;
  /** Clock for samples, in milliseconds. */
  readonly now: () => number;
  readonly compilerMs: () => number;
}

/** Warms up the benchmarks of one process. Each may take one time budget, and whatever the earlier ones have left. */
export class BenchmarkWarmer {
  readonly #budgetMs: number;
  readonly #clocks: WarmUpClocks;
  #spareMs: number;

  constructor(timeBudgetMs: number, clocks: WarmUpClocks) {
    this.#budgetMs = timeBudgetMs;
    this.#clocks = clocks;
    this.#spareMs = FIRST_BUDGETS * timeBudgetMs;
  }

  /** Resolves with false if the time ran out before the benchmark was warm. Rejects with the operation's error. */
  async warmUp(benchmark: ReadyBenchmark, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#clocks;
    const endMs = clock.now() + this.#spareMs + this.#budgetMs;
    let bestMs = (await this.#runWindow(benchmark)).callMs;
    // A call of this length is compiled while it runs, and further calls would only use up the benchmark's time limit.
    if (bestMs >= this.#budgetMs) return true;
    let calm = 0;
    do {
      const { callMs, compiling } = await this.#runWindow(benchmark);
      calm = callMs > bestMs * (1 - MIN_GAIN) && compiling < MAX_COMPILING ? calm + 1 : 0;
      bestMs = Math.min(bestMs, callMs);
    } while (calm < CALM_WINDOWS && (calm > 0 || clock.now() < endMs) && !signal.aborted);
    this.#spareMs = Math.min(Math.max(0, endMs - clock.now()), FIRST_BUDGETS * this.#budgetMs);
    return calm === CALM_WINDOWS;
  }

  async #runWindow(benchmark: ReadyBenchmark): Promise<{ callMs: number; compiling: number }> {
    const { now, compilerMs } = this.#clocks;
    const compiledMs = compilerMs();
    const startMs = now();
    let calls = 0;
    let elapsedMs = 0;
    while (elapsedMs < WINDOW_MS) {
      // Batches grow, so that reading the clock does not outweigh a fast operation.
      const batch = 1 + Math.floor(calls / 4);
      await batchOf(benchmark, batch)();
      calls += batch;
      elapsedMs = now() - startMs;
    }
    return { callMs: elapsedMs / calls, compiling: (compilerMs() - compiledMs) / elapsedMs };
  }
}
