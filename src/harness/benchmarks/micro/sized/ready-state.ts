// Validates a benchmark of the kind 'sized', and starts its state at one size.

import type { SizedBenchmark, SizedState } from '../benchmark.ts';
import { getReady, type ReadyBenchmark } from '../ready-benchmark.ts';

export interface ReadyState extends Pick<ReadyBenchmark, 'operation' | 'operationsPerCall'>, Pick<SizedState, 'probe'> {
  readonly firstCallMs: number;
}

/** Returns the benchmark's sizes. @throws RangeError or TypeError that names the invalid field */
export function checkSizes({ sizes, start }: SizedBenchmark): SizedBenchmark['sizes'] {
  const isPair = Array.isArray(sizes) && sizes.length === 2 && sizes.every((size) => Number.isSafeInteger(size) && size >= 0);
  if (!isPair || sizes[0] >= sizes[1])
    throw new RangeError(
      `sizes must be two whole numbers, the smaller one first, such as [10, 10000], not ${JSON.stringify(sizes)}`,
    );
  if (typeof start !== 'function')
    throw new TypeError("a benchmark of the kind 'sized' needs a function start(size) that returns { operation }");
  return sizes;
}

/**
 * Builds the state, and calls its operation once.
 * @param cleanup closes the state
 * @throws what the benchmark throws; TypeError or RangeError if `start` returns no valid state
 */
export async function startState(benchmark: SizedBenchmark, size: number, cleanup: AsyncDisposableStack): Promise<ReadyState> {
  const state: SizedState | undefined = await benchmark.start(size);
  cleanup.defer(async () => void (await state?.close?.()));
  if (typeof state?.operation !== 'function')
    throw new TypeError(`start(${size}) must return an object with a function operation(), as in { operation: () => work() }`);
  if (state.probe !== undefined && typeof state.probe !== 'function')
    throw new TypeError(`the probe that start(${size}) returns must be a function, not ${typeof state.probe}`);
  const { operation, operationsPerCall, firstCallMs } = await getReady({
    name: benchmark.name,
    operation: state.operation.bind(state),
    operationsPerCall: state.operationsPerCall ?? 1,
  });
  return { operation, operationsPerCall, firstCallMs, ...(state.probe && { probe: state.probe.bind(state) }) };
}
