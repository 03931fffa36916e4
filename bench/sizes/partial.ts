// Every way in which a fan-out ends, with few nodes and with many. The caller's signal outlives all fan-outs.

import type { SizedBenchmark } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { fanOut, type FanOutOptions } from '../../src/reference/partial/fan-out.ts';
import { quorumOf } from '../../src/reference/partial/partial-result.ts';
import { assert } from '../../src/runtime/assert.ts';
import { abortCall, after, DOWN, FOREVER_MS, hang, keepWaiting, repeat, sized, WaitingClock } from './sized-benchmark.ts';

type Gather = (call: (node: string) => Promise<unknown>, options?: Partial<FanOutOptions>) => Promise<{ readonly kind: string }>;

function ending(
  name: string,
  kind: string,
  operate: (gather: Gather, clock: WaitingClock) => ReturnType<Gather>,
): SizedBenchmark {
  return sized(name, [3, 101], (size) => {
    const clock = new WaitingClock();
    const nodes = repeat(size, (at) => `n${at}`);
    const common = { quorum: quorumOf(size), timeoutMs: FOREVER_MS, signal: new AbortController().signal, clock };
    const gather: Gather = (call, options) => fanOut(nodes, call, { ...common, ...options });
    const operation = async (): Promise<unknown> => {
      const result = await operate(gather, clock);
      assert(result.kind === kind, 'the fan-out has ended in another way');
      return result;
    };
    return { operationsPerCall: size, operation };
  });
}

export const PARTIAL_SIZES: readonly SizedBenchmark[] = [
  sized('many-fan-outs', [1, 2_000], (waiting) => {
    const options = { quorum: 1, timeoutMs: FOREVER_MS, signal: new AbortController().signal, clock: new WaitingClock() };
    keepWaiting(waiting, () => fanOut(['n0'], hang, options));
    return { operation: () => fanOut(['n0'], (node) => Promise.resolve(node), options) };
  }),
  ending('ends-failed', 'failed', (gather) => gather(() => Promise.reject(DOWN))),
  ending('ends-early', 'partial', (gather) => gather(async (node) => (node === 'n0' ? hang() : node), { returnEarly: true })),
  ending('ends-at-timeout', 'failed', (gather, clock) => after(clock, 1, gather(hang, { timeoutMs: 1 }))),
  ending('ends-aborted', 'failed', (gather) => abortCall((signal) => gather(hang, { signal }))),
];
