// Chooses among a scenario's loads and changes their size, so that one file serves as a smoke test and as a load test.

import { didYouMean } from '../../runtime/did-you-mean.ts';
import { ScenarioError } from '../options/options.ts';
import { constantArrivalRate } from '../workloads/executors/constant-arrival-rate.ts';
import { constantVus } from '../workloads/executors/constant-vus.ts';
import { executorOf } from '../workloads/executors/registry.ts';
import type { Threshold } from './thresholds.ts';
import { isChecked, isFlow, operationNames, type ScenarioData, type ValidLoad } from './valid-scenario.ts';
import { latestWarmupEndMs } from './warm-up-length.ts';

export interface LoadOverrides {
  /** Names of the loads to run. Default: all. */
  readonly loads?: readonly string[] | undefined;
  /** Highest number of users of every load, >= 1. */
  readonly vus?: number | undefined;
  /** Highest rate of every load, in operations a second, > 0. */
  readonly ratePerSecond?: number | undefined;
  /**
   * Duration of every load in milliseconds, > 0. Ramps are stretched in proportion. For a number of iterations it is the time
   * limit, unless `vus` or `ratePerSecond` is given too. The nemesis lasts as long as the loads.
   */
  readonly durationMs?: number | undefined;
  /** Replaces `operationTimeout`, in milliseconds, > 0. The last operations of every load get at least this long to end. */
  readonly timeoutMs?: number | undefined;
  /** Lowest `gracefulStop` of every load, in milliseconds. */
  readonly gracefulStopMs?: number | undefined;
}

/** Users that a closed loop gets for each operation a second, when it becomes an open loop. Each operation may last this many seconds. */
const USERS_PER_RATE = 10;
const MAX_ADDED_USERS = 10_000;

/**
 * Leaves out the other loads, and the thresholds and checks that only concern those.
 * @throws ScenarioError for an unknown name
 */
export function withChosenLoads<T extends ScenarioData>(scenario: T, names: readonly string[]): T {
  const all = Object.keys(scenario.loads);
  const unknown = names.find((name) => !all.includes(name));
  if (unknown !== undefined)
    throw new ScenarioError([
      `${scenario.name}: --load names '${unknown}', but there is no such load. The loads are ${all.join(', ')}${didYouMean(unknown, all)}`,
    ]);
  const chosen = Object.entries(scenario.loads).filter(([name]) => names.includes(name));
  const workloads = chosen.map(([, { workload }]) => workload);
  const saturation = names.includes(scenario.saturation?.load ?? '') ? scenario.saturation : undefined;
  const applies = ({ selector: { name, tags } }: Threshold): boolean =>
    (name !== 'knee' || saturation !== undefined) &&
    (tags.load === undefined || names.includes(tags.load)) &&
    workloads.some((each) => tags.operation === undefined || isFlow(each) || operationNames(each).includes(tags.operation));
  const isOfOtherLoad = ([tag, value]: readonly [string, string]): boolean =>
    tag === 'scenario' && all.includes(value) && !names.includes(value);
  const { script } = scenario;
  const checkedKinds: readonly string[] = workloads.filter(isChecked).map(({ kind }) => kind);
  const checks = Object.entries(scenario.checks).filter(([, check]) =>
    check.kind === 'model' && check.workload !== undefined ? checkedKinds.includes(check.workload) : checkedKinds.length > 0,
  );
  // Do not wait for loads that were left out, unless faults are timed from the scenario's start.
  const hasFaults = scenario.faults.length > 0 || scenario.nemesis !== undefined;
  const skippedMs = hasFaults ? 0 : Math.min(...chosen.map(([, load]) => load.startTimeMs));
  const shifted = chosen.map(([name, load]) => [name, { ...load, startTimeMs: load.startTimeMs - skippedMs }] as const);
  const warmupLimitMs = skippedMs === 0 ? Infinity : latestWarmupEndMs(shifted.map(([, load]) => load));
  return {
    ...scenario,
    warmupMs: Math.min(scenario.warmupMs, warmupLimitMs),
    loads: Object.fromEntries(shifted),
    thresholds: scenario.thresholds.filter(applies),
    ...(script && {
      script: { ...script, thresholds: script.thresholds.filter(({ series }) => !series.tags.some(isOfOtherLoad)) },
    }),
    checks: Object.fromEntries(checks),
    saturation,
  };
}

/**
 * Returns the load with another size.
 * @param path names the load in messages
 * @throws ScenarioError if its executor cannot be changed in this way
 */
export function resizeLoad(path: string, given: ValidLoad, overrides: LoadOverrides): ValidLoad {
  const { vus, ratePerSecond, durationMs, timeoutMs = 0, gracefulStopMs = timeoutMs } = overrides;
  let load = gracefulStopMs > given.gracefulStopMs ? { ...given, gracefulStopMs } : given;
  if (durationMs !== undefined) load = executorOf(load).lasting?.(load, durationMs) ?? { ...load, durationMs };
  const { users } = executorOf(load).demand(load);
  const isCounted = executorOf(load).mustComplete === true;
  if (ratePerSecond !== undefined) {
    if (isCounted && durationMs === undefined)
      throw new ScenarioError([`${path} has a number of iterations and no duration, so --rate requires --duration`]);
    const maxVUs = Math.max(users, usersForRate(ratePerSecond));
    const arrivals = { rate: ratePerSecond, timeUnitMs: 1_000, preAllocatedVUs: users, maxVUs, arrivals: 'even' };
    load = executorOf(load).withRate?.(load, ratePerSecond) ?? withExecutor(load, constantArrivalRate.kind, arrivals);
  } else if (isCounted && vus !== undefined && durationMs !== undefined) load = withExecutor(load, constantVus.kind, { vus });
  if (vus === undefined) return load;
  const resized = executorOf(load).withUsers?.(load, vus) as ValidLoad | undefined;
  if (resized === undefined)
    throw new ScenarioError([
      `${path} has the executor ${load.executor}, whose number of users --vus cannot change. Remove --vus, and set the number in the load's options`,
    ]);
  return resized;
}

/** Returns the users that an open loop may need at this rate. */
export function usersForRate(ratePerSecond: number): number {
  return Math.min(MAX_ADDED_USERS, Math.ceil(ratePerSecond * USERS_PER_RATE));
}

/** Returns the load with another executor, and without the options of its own. */
export function withExecutor(
  { workload, startTimeMs, gracefulStopMs, durationMs, inputs, userTags }: ValidLoad,
  executor: string,
  options: object,
): ValidLoad {
  return {
    executor,
    startTimeMs,
    gracefulStopMs,
    workload,
    durationMs,
    ...options,
    ...(inputs && { inputs }),
    ...(userTags && { userTags }),
  };
}
