import type { Random } from '../../../runtime/random.ts';
import type { ValidStage } from './stages.ts';

/** A rate over time, as the inverse of its integral. `instantOf` must increase with `arrivals`. */
export interface RateProfile {
  /** Expected arrivals of the whole load. */
  readonly expectedArrivals: number;
  /** Returns the milliseconds from the start by which `arrivals` are expected, for 0 <= `arrivals` <= expectedArrivals. */
  instantOf(arrivals: number): number;
}

/** Returns the next arrival in milliseconds from the start of the load, or undefined at the end. */
export type Arrivals = () => number | undefined;

export function constantRate(ratePerMs: number, durationMs: number): RateProfile {
  return {
    expectedArrivals: ratePerMs * durationMs,
    // Compute each instant directly, because summing intervals would accumulate rounding errors.
    instantOf: (arrivals) => arrivals / ratePerMs,
  };
}

/** Tolerance for floating-point error: 0.07 x 700 is 49.00000000000001, and means 49. */
const ROUNDING = 1e-12;

/** A linear segment of the rate over time. Expected arrivals count from the start of the load. */
interface Ramp {
  readonly startMs: number;
  readonly durationMs: number;
  readonly ratePerMs: number;
  /** Change of the rate per millisecond. */
  readonly slope: number;
  readonly expectedBefore: number;
  readonly expectedUntil: number;
}

/**
 * A rate that changes linearly from target to target. If an arrival is due exactly at the start of a period with rate 0, it moves
 * to the end of that period.
 * @param startRate arrivals per `timeUnitMs`, like the stages' targets
 */
export function rampingRate(startRate: number, stages: readonly ValidStage[], timeUnitMs: number): RateProfile {
  const ramps: Ramp[] = [];
  let [startMs, rate, expectedBefore] = [0, startRate, 0];
  for (const { target, durationMs } of stages) {
    if (durationMs > 0 && rate + target > 0) {
      const expectedUntil = expectedBefore + ((rate + target) / 2 / timeUnitMs) * durationMs;
      const slope = (target - rate) / timeUnitMs / durationMs;
      ramps.push({ startMs, durationMs, ratePerMs: rate / timeUnitMs, slope, expectedBefore, expectedUntil });
      expectedBefore = expectedUntil;
    }
    startMs += durationMs;
    rate = target;
  }
  return {
    expectedArrivals: expectedBefore,
    instantOf(arrivals) {
      const ramp = ramps.find(({ expectedUntil }) => arrivals < expectedUntil * (1 - ROUNDING)) ?? ramps.at(-1);
      return ramp === undefined ? startMs : ramp.startMs + msInto(ramp, arrivals - ramp.expectedBefore);
    },
  };
}

/** Solves rate x t + slope x t^2 / 2 = arrivals for t. */
function msInto({ ratePerMs, slope, durationMs }: Ramp, arrivals: number): number {
  if (arrivals <= 0) return 0;
  const rateThen = Math.sqrt(Math.max(0, ratePerMs * ratePerMs + 2 * slope * arrivals));
  // This form of the solution is stable. (rateThen - rate) / slope would be 0 / 0 for a constant rate, and inexact for a small
  // slope.
  return Math.min(durationMs, (2 * arrivals) / (ratePerMs + rateThen));
}

/**
 * Returns evenly spaced arrivals. Arrival k (from 0) is due when k arrivals are expected. Their total is rounded up.
 * @param offset delays each arrival by this share, from 0 to below 1, of the time until the next one or until the load ends
 */
export function evenArrivals(profile: RateProfile, offset = 0): Arrivals {
  const total = Math.ceil(profile.expectedArrivals * (1 - ROUNDING));
  let next = 0;
  const instantOf = (arrival: number): number =>
    profile.instantOf(arrival + offset * Math.min(1, profile.expectedArrivals - arrival));
  return () => (next < total ? instantOf(next++) : undefined);
}

/**
 * A Poisson process, which models independent users. Gaps are exponential in expected arrivals, and
 * the profile turns them into time (the time-rescaling theorem). Mean and variance of the number of
 * arrivals are rate x duration.
 */
export function poissonArrivals(profile: RateProfile, random: Random): Arrivals {
  let reached = 0;
  return () => {
    reached += random.exponential(1);
    return reached < profile.expectedArrivals ? profile.instantOf(reached) : undefined;
  };
}
