import { executorOf } from '../../workloads/executors/registry.ts';
import type { Share } from '../../workloads/executors/share.ts';
import type { ValidLoad } from '../../scenario/valid-scenario.ts';

/**
 * Part of a load that a generator issues, if any: a load with few users needs fewer generators. The
 * n-th load starts with the n-th generator, so that small loads do not all land on the first.
 * @param position index of the load in the scenario
 */
export function shareOfLoad(load: ValidLoad, position: number, generator: Share): Share | undefined {
  const of = Math.min(generator.of, executorOf(load).demand(load).users);
  const index = (generator.index + generator.of - (position % generator.of)) % generator.of;
  return index < of ? { index, of } : undefined;
}
