import { deferred } from '../../../runtime/deferred.ts';
import { notNegative } from '../../options/options.ts';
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
import { type DataOf, defineExecutor } from './executor-kind.ts';
import { rampingRate, type RateProfile } from './schedule.ts';
import { highestOf, type Ramp, rampOf, rampProblems, stages, withRampOf } from './stages.ts';

export interface RampingRate extends ArrivalData, Ramp {
  readonly startRate: number;
}

/** The executor whose arrival rate changes in stages. Arrival k is due when the integral of the rate reaches k. */
export const rampingArrivalRate = defineExecutor({
  kind: 'ramping-arrival-rate',
  summary: 'open loop: operations start at a rate that ramps up or down as `stages` defines',
  options: deferred(() => ({
    /** Operations per `timeUnit` at the beginning, >= 0. Default 0. */
    startRate: notNegative().default(0),
    /** One or more stages, whose targets are operations per `timeUnit`, >= 0. */
    stages: stages(notNegative(), 500),
    ...ARRIVAL_OPTIONS,
  })),
  isRamp: true,
  data: ({ stages: all, timeUnit: timeUnitMs, maxVUs, ...same }): RampingRate => ({
    ...same,
    ...rampOf(all),
    timeUnitMs,
    maxVUs: maxVUs ?? same.preAllocatedVUs,
  }),
  problems: (path, load) => [...userProblems(path, load), ...rampProblems(path, 'startRate', load.startRate, load)],
  demand: (load) => ({ users: load.maxVUs, ratePerSecond: perSecond(highestOf(load.startRate, load), load) }),
  withUsers: withAllUsers,
  withRate(load, rate) {
    const factor = rate / perSecond(highestOf(load.startRate, load), load);
    const scaled = load.stages.map((stage) => ({ ...stage, target: stage.target * factor }));
    return { ...withUsersFor(load, factor), startRate: load.startRate * factor, stages: scaled };
  },
  part: partOfUsers,
  lasting: withRampOf,
  start: (load, context) => new ArrivalRate(load, profileOf(load), context),
});

export type ValidRampingArrivalRate = DataOf<typeof rampingArrivalRate>;

export function profileOf({ startRate, stages: all, timeUnitMs }: RampingRate): RateProfile {
  return rampingRate(startRate, all, timeUnitMs);
}
