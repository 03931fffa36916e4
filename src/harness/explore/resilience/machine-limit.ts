// Tells whether this machine limited a load, and not the system under test.

import { availableParallelism } from 'node:os';
import { formatDuration } from '../../../runtime/duration.ts';
import type { Interval } from '../../../runtime/intervals.ts';
import { medianOf } from '../../../runtime/median.ts';
import { formatPercent } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { isStarved, meanOf } from '../../observe/findings/usage.ts';
import type { ScenarioResult } from '../../result/schema.ts';

/** Limit for the longest lag of a usual second. */
const MAX_LAG_MS = 250;
/** A thread that runs or waits for a core for a smaller share of the time is not limited by the CPU. */
const MIN_RUNNABLE_SHARE = 0.7;
/** Members that use this share of the cores, and wait for them, compete with the links and the generator. */
const CROWDED_SHARE = 0.35;

export function whyGeneratorLimits(
  { instrument }: ScenarioResult,
  { fromMs, toMs }: Interval,
  maxLagMs: number = MAX_LAG_MS,
): string | undefined {
  const lags = (instrument.generators ?? []).map(({ moments }) => {
    const within = moments.filter(({ atMs }) => atMs >= fromMs && atMs < toMs).map(({ lagMax = 0 }) => lagMax);
    return within.length === 0 ? 0 : medianOf(within);
  });
  const lagMs = Math.max(0, ...lags);
  return lagMs > maxLagMs ? `the load generator was ${formatDuration(lagMs)} late` : undefined;
}

export function whyMachineLimits(result: ScenarioResult, during: Interval): string | undefined {
  const { memberResources = [], machineUse } = result;
  const usedShare =
    sum(memberResources, (member) => meanOf(member, 'cpu', [during])) / (machineUse?.cores ?? availableParallelism());
  const starved = memberResources.find((member) => {
    const runnableShare = meanOf(member, 'cpuWait', [during]) + meanOf(member, 'busiestThread', [during]);
    return isStarved(member, [during]) && (runnableShare >= MIN_RUNNABLE_SHARE || usedShare >= CROWDED_SHARE);
  });
  if (starved === undefined) return whyGeneratorLimits(result, during);
  return `\`${starved.member}\` waited for a core for ${formatPercent(meanOf(starved, 'cpuWait', [during]))} of the time`;
}
