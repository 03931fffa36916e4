// Tells series of the same kind apart: by colour first, then by the style of their lines.

import type { ChartSeries, Shade } from '../client/chart-data.ts';

/** Ordered so that neighbouring colours differ most. Grey comes last. */
const SHADES: readonly Shade[] = ['a', 'b', 'd', 'c', 'g', 'f', 'h', 'e'];
const STYLES = ['line', 'dashed', 'dotted'] as const;

/** Returns the colour and line style of a chart's series with this index. The first 24 all differ. */
export function seriesStyle(number: number): Pick<ChartSeries, 'colour' | 'style'> {
  return {
    colour: SHADES[number % SHADES.length] as Shade,
    style: STYLES[Math.floor(number / SHADES.length) % STYLES.length] as ChartSeries['style'],
  };
}
