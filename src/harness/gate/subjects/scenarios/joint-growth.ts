// Starts the growth systems of both sides at once. They are still measured one after the other, because CPU times depend on that.

import type { DataGrowth } from '../../../result/parts/data-growth.ts';
import type { GrowthOptions } from '../../../run/growth-pass.ts';
import type { Side } from '../benchmarks/paired-round.ts';

type Grow = (side: Side, plan: GrowthOptions) => Promise<DataGrowth>;

interface WaitingSide {
  /** Resolves with whether the system runs. */
  readonly started: Promise<boolean>;
  /** Measures and stops the system. Without a plan, it only stops it. */
  finish(plan?: GrowthOptions): Promise<DataGrowth>;
}

/** Returns a `grow` that uses the started systems. If either does not start, it starts one at a time. */
export async function startGrowingSides(grow: Grow, growth: GrowthOptions): Promise<AsyncDisposable & { readonly grow: Grow }> {
  const sides = { base: startWaiting('base', grow, growth), head: startWaiting('head', grow, growth) };
  const stop = async (): Promise<void> => void (await Promise.allSettled([sides.base.finish(), sides.head.finish()]));
  const haveStarted = (await sides.base.started) && (await sides.head.started);
  if (!haveStarted) await stop();
  return { grow: haveStarted ? (side, plan) => sides[side].finish(plan) : grow, [Symbol.asyncDispose]: stop };
}

function startWaiting(side: Side, grow: Grow, growth: GrowthOptions): WaitingSide {
  const started = Promise.withResolvers<boolean>();
  const planned = Promise.withResolvers<GrowthOptions | undefined>();
  const awaitPlan = (): Promise<GrowthOptions | undefined> => {
    started.resolve(true);
    return planned.promise;
  };
  const measured = grow(side, { ...growth, awaitPlan });
  return {
    started: Promise.race([started.promise, Promise.allSettled([measured]).then(() => false)]),
    finish(plan) {
      planned.resolve(plan);
      return measured;
    },
  };
}
