// Lowers the rate of a generated load with which the healthy system does not keep up.

import { formatDuration } from '../../../../runtime/duration.ts';
import { largestOf } from '../../../../runtime/intervals.ts';
import { formatRate } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { listSingleTimesMs } from '../../../inputs/load-size.ts';
import { chooseFlowRate } from '../../../inputs/openapi/trial/flow-rate.ts';
import { growsThroughout } from '../../../observe/ledger/job-waits.ts';
import { withOverrides } from '../../../scenario/validate.ts';
import { groupCalls } from '../operations.ts';
import type { Played } from '../player.ts';
import { type ResilienceTarget, surveyRate } from '../variant.ts';

/** With fewer iterations a second, a short failure would meet no request. */
export const MIN_RATE = 1;

export interface LoweredRate {
  readonly target: ResilienceTarget;
  readonly note: string;
}

/**
 * Returns undefined if the rate stays. Slow requests alone do not lower it: a service may handle many of them at once, and a
 * higher rate shows more weaknesses, such as an exhausted pool.
 * @param played a healthy run with single requests
 */
export function lowerRate(target: ResilienceTarget, { result, details }: Played): LoweredRate | undefined {
  const { valid } = target;
  if (target.hasGeneratedLoads !== true || target.rate !== undefined || result.survey === undefined) return undefined;
  const hasQueue = groupCalls(details.calls, valid.loads).some(({ calls }) =>
    growsThroughout(calls.filter(({ error }) => error === undefined).map(({ tookMs }) => tookMs)),
  );
  if (!hasQueue) return undefined;
  const timesMs = listSingleTimesMs(result.survey);
  const iterationMs = sum(timesMs);
  const usedRate = largestOf(Object.values(valid.loads).map((load) => surveyRate(load, target)));
  const ratePerSecond = Math.max(MIN_RATE, chooseFlowRate(timesMs.length, iterationMs));
  if (ratePerSecond >= usedRate) return undefined;
  return {
    target: { ...target, valid: withOverrides(valid, { ratePerSecond }) },
    note: `The system did not keep up with ${formatRate(usedRate)} iterations a second, because one takes ${formatDuration(iterationMs)} on the idle system. The failure tests start ${formatRate(ratePerSecond)} a second, unless you give --rate.`,
  };
}
