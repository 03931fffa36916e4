import { sum } from '../../runtime/sum.ts';
import { executorOf } from '../workloads/executors/registry.ts';
import { keepsData, type ValidLoad } from './valid-scenario.ts';

/** Capacity of one thread: requests per second, and virtual users. Measured over HTTP. */
const RATE_PER_GENERATOR = 10_000;
const VUS_PER_GENERATOR = 16;

const MAX_DEFAULT_GENERATORS = 8;

/**
 * Default number of generator threads: at most half of the cores, because the service may need the others. A scenario that stores
 * data through a built-in client always gets one thread. Its operations depend on the thread count, so a count that varied by
 * machine would keep a seed from reproducing them. `cores` is this machine's core count, >= 1.
 */
export function defaultGenerators(loads: readonly ValidLoad[], cores: number): number {
  if (loads.some(({ workload }) => keepsData(workload))) return 1;
  const useful = sum(loads, usefulFor);
  return Math.max(1, Math.min(MAX_DEFAULT_GENERATORS, Math.floor((cores - 1) / 2), Math.floor(useful)));
}

function usefulFor(load: ValidLoad): number {
  const { users, ratePerSecond } = executorOf(load).demand(load);
  return ratePerSecond === undefined ? users / VUS_PER_GENERATOR : ratePerSecond / RATE_PER_GENERATOR;
}
