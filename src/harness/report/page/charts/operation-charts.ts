// The charts over time, split by operation and by the steps of user flows.

import { perSecond } from '../../../load/statistics/rates.ts';
import { roundNumber } from '../../../result/storage/layout.ts';
import type { OperationTimeline } from '../../../result/parts/operation-timelines.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { FLOW_NAME, subjectNoun } from '../../text/figures/figure-row.ts';
import type { ChartData } from '../client/chart-data.ts';
import { markup, type Part } from '../html/markup.ts';
import { onLog } from './scenario-charts.ts';
import type { ScenarioContext } from '../parts/scenario-context.ts';
import { seriesStyle } from './shades.ts';
import { findUrlRoute, showUrlNumber } from '../../../result/shown-names.ts';

/**
 * Shows the charts by operation. Absent if the scenario has only one operation. An operation has the same colour in every chart.
 */
export function operationsPart(scenario: ScenarioResult, { charts, group }: ScenarioContext): Part {
  const { operationTimelines, durationMs, steps = [] } = scenario;
  if (operationTimelines === undefined) return undefined;
  const { intervalMs } = operationTimelines;
  const noun = subjectNoun(scenario) === 'request' ? 'request' : 'operation';
  const operations = listDrawnOperations(scenario);
  const nameOf = ({ operation, isStep }: OperationTimeline): string => {
    if (isStep !== true) return operation === FLOW_NAME ? 'iterations' : operation;
    const isOnlyStep = steps.some((each) => each.operation === operation && each.isRequest !== true);
    return isOnlyStep ? `step ${operation}` : operation;
  };
  // Leave out an incomplete last interval, because its low count would look like a drop in throughput.
  const length = Math.min(Math.floor(durationMs / intervalMs), operations[0]?.ok.length ?? 0);
  if (length < 2) return undefined;
  const hasLoads = new Set(operations.map(({ load }) => load)).size > 1;
  const chart = (
    title: string,
    unit: 'ms' | 'per second',
    of: Exclude<keyof OperationTimeline, 'load' | 'operation' | 'isStep'>,
  ) => {
    const shown = (value: number | null = null) =>
      unit === 'ms' ? onLog(value) : roundNumber(perSecond(value ?? 0, intervalMs));
    const data: ChartData = {
      title: `${title} by ${noun}`,
      x: 'time',
      group,
      unit,
      scale: unit === 'ms' ? 'log' : 'linear',
      height: 190,
      at: Array.from({ length }, (_, at) => ((at + 0.5) * intervalMs) / 1_000),
      series: operations.map((each, number) => ({
        label: showUrlNumber(findUrlRoute(each.load, scenario) ?? `${hasLoads ? `${each.load}: ` : ''}${nameOf(each)}`),
        ...seriesStyle(number),
        values: Array.from({ length }, (_, at) => shown(each[of][at])),
      })),
    };
    // Leave out the lines that are always zero, such as the failures of a request that never failed.
    const series = data.series.filter(({ values }) => values.some(Boolean));
    return series.length > 0 && charts.add({ ...data, series });
  };
  const hasP99 = operations.every(({ p99 }) => p99.filter((value) => value !== null).length * 2 > length);
  return markup`<section class="part"><h3>By ${noun} <span class="note">a point is ${intervalMs / 1_000}s; times leave out failures, and percentiles are estimates</span></h3>
<div class="columns">${[
    chart('Median', 'ms', 'p50'),
    hasP99 ? chart('p99', 'ms', 'p99') : chart('Slowest', 'ms', 'max'),
    chart('Throughput', 'per second', 'ok'),
    chart('Failures', 'per second', 'failed'),
  ]}</div></section>`;
}

/** Lists the operations in the order of their colours. The iterations of a flow with requests have charts of their own. */
export function listDrawnOperations({ operationTimelines, requestTimeline }: ScenarioResult): OperationTimeline[] {
  return (operationTimelines?.operations ?? []).filter(
    ({ operation, isStep }) => requestTimeline === undefined || isStep === true || operation !== FLOW_NAME,
  );
}
