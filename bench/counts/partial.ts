// How long a fan-out waits for a slow node and a hanging one, and whether it stops their calls.

import { fanOut } from '../../src/reference/partial/fan-out.ts';
import { sleep } from '../../src/runtime/clock.ts';
import { timeWork, type Trial } from '../../src/simulate/costs/virtual-time.ts';
import { countedBenchmark } from './counted-benchmark.ts';

const RESPONSE_MS = { a: 10, b: 5_000, c: 20, d: 200, e: 30 };
type NodeName = keyof typeof RESPONSE_MS;

function callFive(returnEarly: boolean): Trial {
  return async (clock) => {
    let completed = 0;
    const call = (node: NodeName, signal: AbortSignal) => sleep(clock, RESPONSE_MS[node], signal).then(() => ++completed);
    const nodes = Object.keys(RESPONSE_MS) as NodeName[];
    const tookMs = await timeWork(clock, () => fanOut(nodes, call, { quorum: 3, timeoutMs: 500, returnEarly, clock }));
    await sleep(clock, 10_000);
    return { operations: 1, counted: { 'virtual ms': tookMs, 'completed calls': completed } };
  };
}

export const PARTIAL_COUNTS = [
  countedBenchmark({ name: 'stragglers' }, callFive(false)),
  countedBenchmark({ name: 'stragglers-return-early' }, callFive(true)),
];
