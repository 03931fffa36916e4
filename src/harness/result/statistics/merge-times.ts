// Merges the stored histograms of a result.

import type { Statistic } from '../schema.ts';
import { LatencyHistogram } from './histogram.ts';

/** Merges the times of the successes after the warm-up, or of the warm-up if the cells have no other phase. */
export function mergeTimes(cells: readonly Statistic[], time: 'responseTime' | 'serviceTime' = 'responseTime'): LatencyHistogram {
  const later = cells.filter(({ phase }) => phase !== 'warmup');
  const times = new LatencyHistogram();
  for (const cell of later.length > 0 ? later : cells)
    if (cell.outcome === 'ok') times.merge(LatencyHistogram.decode(cell[time].histogram));
  return times;
}
