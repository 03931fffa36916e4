// Reads the messages and the summary of a k6 script from the samples of a run.

import { known } from '../../../../runtime/assert.ts';
import type { ScriptMetric, ScriptResult } from '../../../result/parts/script.ts';
import type { ThresholdResult } from '../../../result/schema.ts';
import { parseStatistic, STATISTICS } from '../../../k6/thresholds.ts';
import { SAMPLE_PREFIX, type ValidScript } from '../../../k6/valid-script.ts';
import type { Measurements } from '../figures/operation-figures.ts';
import { type SampleCell, totalOf } from '../requests/sample-recorder.ts';
import { cellsOfSeries, observeSeries } from './script-policy.ts';

const MAX_STOPS = 5;
const STOPS = ['unsupported', 'abort', 'fail'] as const;

/** Returns the cells of the samples with a SAMPLE_PREFIX, by the rest of their name. */
function cellsWith(prefix: string, { samples }: Measurements): Map<string, SampleCell[]> {
  const cells = samples?.cells().filter(({ kind, name }) => kind === 'script' && name.startsWith(prefix)) ?? [];
  return Map.groupBy(cells, ({ name }) => name.slice(prefix.length));
}

function stopsOf(measurements: Measurements): ScriptResult['stops'] {
  return STOPS.flatMap((kind) =>
    [...cellsWith(SAMPLE_PREFIX[kind], measurements).keys()].map((message) => ({ kind, message })),
  ).slice(0, MAX_STOPS);
}

export function hasScriptStopped(measurements: Measurements): boolean {
  return stopsOf(measurements).some(({ kind }) => kind !== 'fail');
}

export function scriptNotes(script: ValidScript | undefined, measurements: Measurements): string[] {
  return [...(script?.notes ?? []), ...cellsWith(SAMPLE_PREFIX.note, measurements).keys()];
}

export function scriptResultOf(
  script: ValidScript,
  measurements: Measurements,
  thresholds: readonly ThresholdResult[],
  durationMs: number,
): ScriptResult {
  const { isAlone, summaryStats } = script;
  const result = { isAlone, stops: stopsOf(measurements) };
  if (summaryStats === undefined) return result;
  const metrics = script.series.flatMap((series): [string, ScriptMetric][] => {
    const { name, type, contains } = series;
    const cells = cellsOfSeries(series, measurements);
    const own = thresholds
      .filter((each) => each.script !== undefined && each.metric === name)
      .map(({ threshold, passed }) => [threshold, { ok: passed }] as const);
    if (cells.length === 0 && own.length === 0) return [];
    const statistics = type === 'trend' ? summaryStats : type === 'gauge' ? ['value', 'min', 'max'] : STATISTICS[type];
    const figures = statistics.map((statistic) => {
      const aggregation = known(
        parseStatistic(statistic, type) ?? parseStatistic(statistic, 'trend'),
        'the statistic was checked',
      );
      return [statistic, observeSeries(series, aggregation, measurements, { durationMs })?.observed ?? 0] as const;
    });
    const values = { ...Object.fromEntries(figures), ...(type === 'rate' && countPasses(cells)) };
    return [[name, { type, contains, values, ...(own.length > 0 && { thresholds: Object.fromEntries(own) }) }]];
  });
  const checks = [...cellsWith(SAMPLE_PREFIX.check, measurements)].map(([path, cells]) => ({ path, ...countPasses(cells) }));
  return { ...result, summary: { durationMs, metrics: Object.fromEntries(metrics), checks } };
}

function countPasses(cells: readonly SampleCell[]): { passes: number; fails: number } {
  const passes = totalOf(cells, 'sum');
  return { passes, fails: totalOf(cells, 'count') - passes };
}
