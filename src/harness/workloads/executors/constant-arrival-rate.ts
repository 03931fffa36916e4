import { deferred } from '../../../runtime/deferred.ts';
import { duration, positive } from '../../options/options.ts';
import {
  ARRIVAL_OPTIONS,
  type ArrivalData,
  ArrivalRate,
  partOfUsers,
  perSecond,
  userProblems,
  withAllUsers,
  withUsersFor,
} from './arrival-rate.ts';
import { defineExecutor } from './executor-kind.ts';
import { constantRate, type RateProfile } from './schedule.ts';

export interface ConstantRate extends ArrivalData {
  readonly rate: number;
}

export const constantArrivalRate = defineExecutor({
  kind: 'constant-arrival-rate',
  summary: 'open loop: operations start at a fixed rate, whether or not earlier ones have ended',
  options: deferred(() => ({
    /** Operations per `timeUnit`, > 0. */
    rate: positive(),
    /** How long the load lasts. */
    duration: duration({ zero: 'refused' }),
    ...ARRIVAL_OPTIONS,
  })),
  data: ({ duration: durationMs, timeUnit: timeUnitMs, maxVUs, ...same }): ConstantRate => ({
    ...same,
    durationMs,
    timeUnitMs,
    maxVUs: maxVUs ?? same.preAllocatedVUs,
  }),
  problems: userProblems,
  demand: (load) => ({ users: load.maxVUs, ratePerSecond: perSecond(load.rate, load) }),
  withUsers: withAllUsers,
  withRate: (load, rate) => ({ ...withUsersFor(load, rate / perSecond(load.rate, load)), rate, timeUnitMs: 1_000 }),
  part: partOfUsers,
  start: (load, context) => new ArrivalRate(load, profileOf(load), context),
});

export function profileOf({ rate, timeUnitMs, durationMs }: ConstantRate): RateProfile {
  return constantRate(rate / timeUnitMs, durationMs);
}
