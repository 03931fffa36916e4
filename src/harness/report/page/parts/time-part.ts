// The charts over time: response times, throughput, users and roles, on one axis.

import type { KeptTrace, ScenarioResult } from '../../../result/schema.ts';
import { operationNoun, subjectNoun } from '../../text/figures/figure-row.ts';
import { asRequests } from '../../text/figures/request-view.ts';
import { windowWords } from '../../text/figures/seconds.ts';
import { roleTimeline } from '../charts/role-timeline.ts';
import { momentsOf, pointsOf, timeCharts } from '../charts/scenario-charts.ts';
import { userCharts } from '../charts/traffic-charts.ts';
import type { ChartData } from '../client/chart-data.ts';
import { anchorOf } from '../html/anchors.ts';
import { markup, type Part } from '../html/markup.ts';
import type { ScenarioContext } from './scenario-context.ts';

/** Shows the main charts. If the scenario has flows, they show the requests, and `iterationPart` shows the iterations. */
export function timePart(scenario: ScenarioResult, context: ScenarioContext, traces: readonly KeptTrace[]): Part {
  const { charts, group, mostPoints, number } = context;
  const shown = asRequests(scenario);
  const points = pointsOf(shown, mostPoints);
  const each = points[0]?.seconds.length ?? 1;
  const noun = subjectNoun(scenario);
  // A trace covers a whole iteration, so its dot belongs in the chart of iterations.
  const drawings = timeCharts(points, group, shown === scenario ? traces : [], scenario).map((chart) =>
    chart.unit === 'ms'
      ? charts.add(chart, latencyNote(shown, noun, each, chart))
      : charts.add(chart, `${noun}s a second`, anchorOf(number, 'throughput')),
  );
  const users = userCharts(scenario, points, group).map((chart) =>
    charts.add(chart, 'peak number of virtual users that were active at the same time'),
  );
  const roles = roleTimeline(scenario, momentsOf(scenario), group);
  if (drawings.length === 0 && roles === undefined) return undefined;
  const isSplit = scenario.operationTimelines !== undefined && drawings.length > 0;
  return markup`<section class="part"><h3 class="unseen">Over time</h3>${drawings}${users}${roles}
${isSplit && markup`<p class="onward"><a href="${`#${anchorOf(number, 'operations')}`}">Split by ${noun === 'request' ? noun : 'operation'}</a></p>`}</section>`;
}

/** Shows whole iterations over time. Absent if the main charts show them already. */
export function iterationPart(scenario: ScenarioResult, context: ScenarioContext, traces: readonly KeptTrace[]): Part {
  const { charts, group, mostPoints } = context;
  const points = pointsOf(scenario, mostPoints);
  if (scenario.requestTimeline === undefined || points.length < 2) return undefined;
  const noun = operationNoun(scenario);
  const drawings = timeCharts(points, group, traces, scenario).map((chart) => {
    const small = { ...chart, height: 190, named: false };
    if (chart.unit !== 'ms') return charts.add({ ...small, title: `Throughput of ${noun}s` }, `${noun}s a second`);
    return charts.add(
      { ...small, title: `Time of ${noun}s` },
      latencyNote(scenario, noun, points[0]?.seconds.length ?? 1, chart),
    );
  });
  return markup`<section class="part"><h3>Whole ${noun}s <span class="note">each with all its requests, and without its pauses</span></h3>
<div class="columns">${drawings}</div></section>`;
}

/**
 * Returns the note of a response time chart, which says over how many seconds percentiles are taken. `each` is the seconds per
 * point.
 */
function latencyNote({ timeline }: ScenarioResult, noun: string, each: number, { requests = [] }: ChartData): string {
  return [
    `of ${noun}s that succeeded`,
    // A window of one second is the default, so it is not mentioned.
    ...(['p50', 'p95', 'p99'] as const)
      .flatMap((name) => windowWords(timeline, name) ?? [])
      .filter((words) => !words.endsWith('over 1s')),
    ...(each === 1 ? [] : [`each point shows the worst value in ${each} seconds`]),
    ...(requests.length === 0 ? [] : ['click a dot to open its trace']),
  ].join(', ');
}
