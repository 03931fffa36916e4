// Draws the intervals of a chart's values as vertical bars.

import type Plot from 'uplot';
import type { ChartData } from './chart-data.ts';
import { colourOf } from './theme.ts';

/** Half the width of the strokes at the ends of a bar, in pixels. */
const CAP = 4;

/** Returns the ends of all intervals, which the axis must include. */
export function intervalEnds({ series }: ChartData): number[] {
  return series.flatMap(({ intervals = [] }) => intervals.flatMap((interval) => interval ?? []));
}

export function drawIntervals(plot: Plot, { at, series }: ChartData): void {
  const { ctx: context } = plot;
  const cap = CAP * devicePixelRatio;
  context.save();
  context.setLineDash([]);
  context.lineWidth = 1.5 * devicePixelRatio;
  for (const [number, { colour, intervals = [] }] of series.entries()) {
    if (plot.series[number + 1]?.show === false) continue;
    context.strokeStyle = colourOf(colour);
    for (const [index, interval] of intervals.entries()) {
      const x = plot.valToPos(at[index] ?? 0, 'x', true);
      // A zoomed chart has points beyond its frame.
      if (interval === null || x < plot.bbox.left || x > plot.bbox.left + plot.bbox.width) continue;
      const ends = interval.map((end) => plot.valToPos(end, 'y', true));
      context.beginPath();
      for (const y of ends) context.lineTo(x, y);
      for (const y of ends) {
        context.moveTo(x - cap, y);
        context.lineTo(x + cap, y);
      }
      context.stroke();
    }
  }
  context.restore();
}
