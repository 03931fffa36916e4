// Finds the levels of one series: where it changed, and its usual range since then.

import { medianOf } from '../../../runtime/median.ts';
import { Random } from '../../../runtime/random.ts';
import type { Trend, TrendPoint } from '../../result/documents/trends.ts';
import { changePoints, MIN_POINTS } from '../statistics/change-points.ts';
import { listValues } from '../figures/request-counts.ts';
import { findPlainStep } from './plain-step.ts';
import { meanOf } from '../../../runtime/sum.ts';
import { judgeInstructions } from '../figures/instructions.ts';

/** Minimum number of points for computing a series' usual range (its band). Fewer give no useful deviation. */
const MIN_FOR_BAND = 5;

/** Standard deviation / median absolute deviation, for a normal distribution. */
const MAD_TO_DEVIATION = 1.4826;
const DEVIATIONS = 3;

/** The seed is fixed, so that the same results always have the same changes. */
const SEED = 1;

/** Only the latest points are kept: older ones say little, and slow the search for change points down. */
const MAX_POINTS = 200;

export type GrowingTrend = Omit<Trend, 'band' | 'changes' | 'points'> & {
  readonly points: TrendPoint[];
  /** The instruction counts of each point. Empty unless the series is of instructions. */
  readonly counts: (readonly number[])[];
};

/**
 * Finds the changes in a series of instruction counts. Compares each point with the first point since the last change, so that
 * small steps add up to a change.
 */
function exactChanges(counts: readonly (readonly number[])[]): NonNullable<Trend['changes']> {
  let [level = []] = counts;
  return counts.flatMap((each, at) => {
    const { verdict, change } = judgeInstructions(level, each);
    if (verdict !== 'more' && verdict !== 'fewer') return [];
    level = each;
    return [{ at, ratio: Math.exp(change), p: 0 }];
  });
}

export function findLevels({ points: all, counts, ...series }: GrowingTrend): Trend {
  const points = all.slice(-MAX_POINTS);
  if (counts.length > 0) return { ...series, exact: true, points, changes: exactChanges(counts.slice(-MAX_POINTS)) };
  // A loop in only some requests moves their mean, and not their median.
  const values = points.map((point) => meanOf(listValues(point)));
  // Noise is proportional to the value, so use logarithms, unless the series contains a 0.
  const hasLogarithm = points.every(({ value }) => value > 0);
  const scale = (value: number): number => (hasLogarithm ? Math.log(value) : value);
  const scaled = values.map(scale);
  const unscaled = (value: number) => (hasLogarithm ? Math.exp(value) : Math.max(0, value));
  const random = new Random(SEED).fork(`${series.metric} ${series.machine} ${series.variant}`);
  const found = points.length < MIN_POINTS ? findPlainStep(series, values) : changePoints(scaled, random);
  const ends = [0, ...found.map(({ at }) => at), points.length];
  const level = (stretch: number) => medianOf(scaled.slice(ends[stretch], ends[stretch + 1]));
  const last = points.slice(ends.at(-2)).map(({ value }) => scale(value));
  const band = bandOf(last);
  return {
    ...series,
    points,
    ...(band !== undefined && {
      band: { low: unscaled(band.low), median: unscaled(band.middle), high: unscaled(band.high), points: last.length },
    }),
    ...((points.length >= MIN_POINTS || found.length > 0) && {
      changes: found.map(({ at, p }, stretch) => ({
        at,
        p,
        ratio: ratioOf(unscaled(level(stretch + 1)), unscaled(level(stretch))),
      })),
    }),
  };
}

/** Replaces 0 with a tiny number, so that the ratio is finite and positive. */
function ratioOf(after: number, before: number): number {
  return Math.max(after, Number.EPSILON) / Math.max(before, Number.EPSILON);
}

function bandOf(values: readonly number[]): { low: number; middle: number; high: number } | undefined {
  if (values.length < MIN_FOR_BAND) return undefined;
  const middle = medianOf(values);
  const deviation = MAD_TO_DEVIATION * medianOf(values.map((value) => Math.abs(value - middle)));
  return { low: middle - DEVIATIONS * deviation, middle, high: middle + DEVIATIONS * deviation };
}
