// Fits a standard scenario of `bench` to the machine. The choice never depends on the system under test, because a slow commit
// would then earn itself a lighter load. There are only three sizes, so that runs on one machine mostly have the same.

import type { LoadSize, MachineFit } from '../../result/parts/load-course.ts';
import type { Speed } from '../../result/schema.ts';
import { resizeLoad } from '../../scenario/load-overrides.ts';
import type { ValidLoad, ValidScenario } from '../../scenario/valid-scenario.ts';
import { withOverrides } from '../../scenario/validate.ts';
import { executorOf } from '../../workloads/executors/registry.ts';
import { measureFreeCores } from './free-cores.ts';
import type { Threshold } from '../../scenario/thresholds.ts';

/**
 * `extraMs` lengthens a scenario with a crash, because a node needs that much longer to restart on such a machine. `limitFactor`
 * multiplies the timeout and the limits on response times, because without a free core every message waits for one.
 */
const SIZES = {
  full: { minCores: 1.6, rateShare: 1, extraMs: 0, limitFactor: 1 },
  reduced: { minCores: 0.9, rateShare: 0.4, extraMs: 6_000, limitFactor: 1 },
  minimal: { minCores: 0, rateShare: 0.1, extraMs: 20_000, limitFactor: 3 },
} as const;

/** A core that needs longer for the yardstick's arithmetic counts as a part of a core. A Xeon at 2 GHz needs about half of this. */
const SLOW_CORE_NS = 2_000_000;

/** A closed loop would use up any machine. In the smaller sizes it becomes an open loop, with a share of this rate. */
const CLOSED_LOOP_RATE = 50;

export function chooseSize(freeCores: number): LoadSize {
  if (freeCores >= SIZES.full.minCores) return 'full';
  return freeCores >= SIZES.reduced.minCores ? 'reduced' : 'minimal';
}

/** Measures the machine if the size is 'auto'. */
export async function chooseFit(wanted: LoadSize | 'auto', speed: Speed | undefined): Promise<MachineFit> {
  const describe = (size: LoadSize): MachineFit => ({
    size,
    rateShare: SIZES[size].rateShare,
    limitFactor: SIZES[size].limitFactor,
  });
  if (wanted !== 'auto') return describe(wanted);
  const worth = speed === undefined ? 1 : Math.min(1, SLOW_CORE_NS / speed.arithmetic);
  const freeCores = worth * (await measureFreeCores());
  return { ...describe(chooseSize(freeCores)), freeCores };
}

/** Returns the scenario at another size. Its faults, its checks and its limits on failures stay the same. */
export function resizeScenario(scenario: ValidScenario, size: LoadSize): ValidScenario {
  if (size === 'full') return scenario;
  const { rateShare, extraMs, limitFactor } = SIZES[size];
  const hasRestart = scenario.faults.some(({ kind }) => kind === 'crash');
  const resize = (name: string, load: ValidLoad): ValidLoad =>
    resizeLoad(name, load, {
      ratePerSecond: rateShare * (executorOf(load).demand(load).ratePerSecond ?? CLOSED_LOOP_RATE),
      durationMs: load.durationMs + (hasRestart ? extraMs : 0),
    });
  const loads = Object.fromEntries(Object.entries(scenario.loads).map(([name, load]) => [name, resize(name, load)]));
  const thresholds = scenario.thresholds.map((each) =>
    each.selector.name === 'response_time' ? widen(each, limitFactor) : each,
  );
  return withOverrides({ ...scenario, loads, thresholds }, { timeoutMs: limitFactor * scenario.operationTimeoutMs });
}

function widen(given: Threshold, factor: number): Threshold {
  const limit = factor * given.expression.limit;
  return { ...given, threshold: given.threshold.replace(/[\d.]+$/, String(limit)), expression: { ...given.expression, limit } };
}
