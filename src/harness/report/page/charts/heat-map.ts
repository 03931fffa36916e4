// Heat map of latency over time. It shows what percentiles hide, such as two groups of response times.

import { Distribution } from '../../../result/statistics/distribution.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ChartPlaces } from './chart-places.ts';
import type { HeatMap } from '../client/chart-data.ts';
import { markup, type Part } from '../html/markup.ts';
import { subjectNoun } from '../../text/figures/figure-row.ts';
import { pointsOf } from './scenario-charts.ts';

/** Maximum number of columns. More would be too narrow to see. */
const MAX_COLUMNS = 600;

/** Number of colours in the style sheet: --heat-1 to --heat-7. */
const COLOURS = 7;

/** Shows the heat map of a scenario's response times, with at most `most` columns. */
export function heatMapPart(scenario: ScenarioResult, charts: ChartPlaces, group: number, most: number): Part {
  const points = pointsOf(scenario, Math.min(MAX_COLUMNS, most));
  if (points.length < 2) return undefined;
  const columns = points.map(({ seconds }) => {
    const column = new Distribution();
    for (const { distribution } of seconds) if (distribution !== undefined) column.merge(Distribution.decode(distribution));
    return column;
  });
  const rows = rowsOf(columns);
  if (rows === undefined)
    return scenario.timeline.some(({ max }) => max !== undefined)
      ? markup`<p class="note">No heat map of the response times: this result is from a version that did not store their distribution.</p>`
      : undefined;
  const columnS = points[0]?.seconds.length ?? 1;
  const map: HeatMap = {
    title: 'Response time heat map',
    noun: subjectNoun(scenario),
    height: 230,
    group,
    at: points.map(({ at }) => at),
    columnS,
    columns: columns.map((column) => column.encode() ?? []),
    ...rows,
    levels: levelsOf(Math.max(...columns.flatMap(({ counts }) => [...counts]))),
  };
  const each = columnS === 1 ? 'counting the successes of each second' : `a column is ${columnS} seconds`;
  return charts.addHeatMap(map, `how many ${map.noun}s had which response time, ${each}`);
}

/** Returns the range of buckets that are not empty. Undefined if all buckets are empty. */
function rowsOf(columns: readonly Distribution[]): Pick<HeatMap, 'lowest' | 'highest'> | undefined {
  const buckets = columns.flatMap(({ counts }) => [...counts.keys()].filter((bucket) => (counts[bucket] as number) > 0));
  if (buckets.length === 0) return undefined;
  return buckets.reduce(
    ({ lowest, highest }, bucket) => ({ lowest: Math.min(lowest, bucket), highest: Math.max(highest, bucket) }),
    { lowest: Infinity, highest: 0 },
  );
}

/** Maps counts up to `most` to colours on a log scale, so that outliers stay visible. */
function levelsOf(most: number): HeatMap['levels'] {
  const from = Array.from({ length: COLOURS }, (_, level) => Math.ceil(Number((most ** (level / COLOURS)).toFixed(6))));
  const different = [...new Set(from)];
  const step = different.length > 1 ? (COLOURS - 1) / (different.length - 1) : 0;
  return different.map((count, level) => ({ from: count, colour: 1 + Math.round(level * step) }));
}
