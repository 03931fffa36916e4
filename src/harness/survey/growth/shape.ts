// Decides whether measured values are flat, linear or worse. Nothing is said about sizes beyond the measured ones.

import type { GrowthSeries, GrowthShape } from '../../result/parts/data-growth.ts';

export const MIN_SIZES = 3;

/** A smaller rise may come from longer ids, a deeper index or a busy machine. */
export const MIN_RISE: Readonly<Record<GrowthSeries['quantity'], number>> = {
  queries: 3,
  rows: 3,
  'response bytes': 200,
  'CPU time': 1,
};
/** The same code can need twice the CPU time on a busy machine. */
const MIN_CPU_FACTOR = 2.5;
const MIN_LATE_FACTOR = 1.6;
/** Below this, one garbage collection could make linear work look worse. */
const MIN_SUPERLINEAR_MS = 20;
/** Halfway between linear and quadratic. Sorting stays below it. */
const SUPERLINEAR_EXPONENT = 1.5;

/** Returns undefined for too few values, and for values that level off between the last two sizes. */
export function findShape(sizes: readonly number[], { quantity, values }: Omit<GrowthSeries, 'shape'>): GrowthShape | undefined {
  if (values.length < MIN_SIZES) return undefined;
  const own = sizes.slice(0, values.length);
  return quantity === 'CPU time' ? findTimeShape(own, values) : findCountShape(own, values, MIN_RISE[quantity]);
}

/** Counts repeat exactly, so the slopes of the last two steps decide. A list that has reached its page size is flat. */
function findCountShape(sizes: readonly number[], values: readonly number[], minRise: number): GrowthShape | undefined {
  const [[x1 = 0, x2 = 0, x3 = 0], [y1 = 0, y2 = 0, y3 = 0]] = [sizes.slice(-3), values.slice(-3)];
  if (y3 - y2 < Math.max(minRise, 0.2 * y2)) return 'flat';
  const [before, last] = [(y2 - y1) / (x2 - x1), (y3 - y2) / (x3 - x2)];
  if (last < 0.75 * before) return undefined;
  return y2 - y1 >= minRise && last > before * (x3 / x2) ** (SUPERLINEAR_EXPONENT - 1) ? 'superlinear' : 'linear';
}

function findTimeShape(sizes: readonly number[], values: readonly number[]): GrowthShape {
  const [lastSize = 0, lastMs = 0] = [sizes.at(-1), values.at(-1)];
  // A page fills up between the first sizes, so the cost is compared with a hundredth of the data, but not with the first size.
  const smallAt = Math.max(
    1,
    sizes.findLastIndex((size) => 100 * size <= lastSize),
  );
  const smallMs = values[smallAt] ?? 0;
  if (lastMs - smallMs < MIN_RISE['CPU time'] || lastMs < MIN_CPU_FACTOR * smallMs) return 'flat';
  // A step of less than four times the data is too short to tell the exponent from noise.
  const earlierAt = Math.max(
    1,
    sizes.findLastIndex((size) => 4 * size <= lastSize),
  );
  // A large page stops growing late.
  if (lastMs < MIN_LATE_FACTOR * (values[earlierAt] ?? 0)) return 'flat';
  const dataFactor = lastSize / (sizes[earlierAt] ?? 1);
  const limit = Math.max(1.75 * dataFactor, dataFactor ** SUPERLINEAR_EXPONENT);
  const findFactor = (fixedMs: number, minMs: number): number =>
    (lastMs - fixedMs) / Math.max(minMs, (values[earlierAt] ?? 0) - fixedMs);
  // The fixed cost is at most the smallest time. Too large a guess would make linear work look worse, so only half of it gives proof.
  const smallestMs = Math.min(...values);
  if (lastMs >= MIN_SUPERLINEAR_MS && findFactor(smallestMs / 2, MIN_RISE['CPU time']) >= limit) return 'superlinear';
  return findFactor(smallestMs, MIN_RISE['CPU time'] / 2) >= limit ? 'linear or worse' : 'linear';
}
