import { executorOf } from '../../workloads/executors/registry.ts';
import type { Share } from '../../workloads/executors/share.ts';
import type { ValidLoad } from '../../scenario/valid-scenario.ts';

/**
 * Returns the part of a load that a generator issues. Undefined if the generator has no part, because the load has fewer users
 * than there are generators. The n-th load starts with the n-th generator, so that small loads do not all land on the first
 * generator.
 * @param position index of the load in the scenario
 */
export function shareOfLoad(load: ValidLoad, position: number, generator: Share): Share | undefined {
  const of = Math.min(generator.of, executorOf(load).demand(load).users);
  const index = (generator.index + generator.of - (position % generator.of)) % generator.of;
  return index < of ? { index, of } : undefined;
}
