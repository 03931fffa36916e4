// The dashboard on which Grafana opens: a table of all runs, and the trend of their figures.

import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import { VisibilityMode } from '@grafana/grafana-foundation-sdk/common';
import type { Panel } from '@grafana/grafana-foundation-sdk/dashboard';
import { PromQueryFormat } from '@grafana/grafana-foundation-sdk/prometheus';
import { annotation, board, keptValues, RUNS_UID } from './board.ts';
import { graph, type PanelOptions, type Query, targetsOf } from './dashboard.ts';
import { linkToRun, rangeColumns, startColumn, VERDICT_TONES } from './run-columns.ts';
import type { LastValue } from './run-figures.ts';
import { byRun, KEPT, START, verdictsOf } from './run-queries.ts';
import { table } from './table.ts';

const RUNS = 'job="windtunnel-harness",scenario=~"$scenario",run!=""';
const last: LastValue = (metric, own = '') => `last_over_time(${metric}{${RUNS}${own}}[$__range])`;
const total = (name: string, own = ''): string => byRun(last(`distributed_result_${name}`, `,name=""${own}`));
const time = (statistic: string): string => total('response_time_seconds', `,statistic="${statistic}"`);

const RATE = total('request_rate');
const ERRORS = `${total('failed_requests')} / (${total('requests')} > 0)`;
const FIRST_REASON = byRun(`${last('distributed_result_reason_rank', ',kind="reason"')} == 1`, 'reason');
const HAS_EARLIER_RUN = `${byRun(last(START))} > bool on (scenario) group_left () min by (scenario) (last_over_time(${START}{${RUNS}}${KEPT}))`;

const runTable = table({
  title: 'Runs',
  description:
    'Each scenario of each run in the time range, the newest first. A scenario has no verdict while it runs, or if its run was killed.',
  height: 15,
  sortBy: { field: 'started', desc: true },
  columns: [
    { ...startColumn(last), links: [linkToRun('Open this run', 'windtunnel-home')] },
    { label: 'scenario', width: 170 },
    { label: 'commit', width: 85 },
    { label: 'verdict', width: 215, tones: VERDICT_TONES },
    { label: 'reason', head: 'first reason', wraps: true },
    { head: 'rate', unit: 'reqps', expr: RATE, width: 100 },
    { head: 'errors', unit: 'percentunit', expr: ERRORS, width: 75 },
    { head: 'p50', unit: 's', expr: time('p50'), width: 80 },
    { head: 'p99', unit: 's', expr: time('p99'), width: 80 },
    {
      head: 'compare',
      expr: HAS_EARLIER_RUN,
      width: 115,
      words: { 0: 'first run', 1: 'with previous' },
      links: [linkToRun('Compare with the run before it', 'windtunnel-compare', 'head')],
    },
    { label: 'run', isHidden: true },
    { head: 'exit code', expr: verdictsOf(last), isHidden: true },
    { head: 'rank', expr: FIRST_REASON, isHidden: true },
    ...rangeColumns(last),
  ],
});

/**
 * Shows a line for each scenario, with a point at the start of each run. A query over time would have one point for each step, and
 * a step of 30 days holds many runs. So the points come from a table.
 */
function trend(words: Omit<PanelOptions, 'queries'>, expr: string): Builder<Panel> {
  const queries = [`1000 * ${byRun(last(START))} and ${expr}`, expr].map((each): Query => ({
    expr: each,
    legend: '',
    instant: true,
  }));
  const matrix = { columnField: 'scenario', rowField: 'Value #A', valueField: 'Value #B', emptyValue: 'null' };
  // Grafana names the first column of the matrix after its rows and its columns.
  const starts = String.raw`Value #A\scenario`;
  return graph({ ...words, queries })
    .targets(targetsOf({ queries }).map((target) => target.format(PromQueryFormat.Table)))
    .showPoints(VisibilityMode.Always)
    .pointSize(7)
    .fillOpacity(0)
    .spanNulls(true)
    .withTransformation({ id: 'merge', options: {} })
    .withTransformation({ id: 'sortBy', options: { sort: [{ field: 'Value #A' }] } })
    .withTransformation({ id: 'groupingToMatrix', options: matrix })
    .withTransformation({ id: 'convertFieldType', options: { conversions: [{ targetField: starts, destinationType: 'time' }] } });
}

/** Marks the first run of each commit. The window also reaches one step ahead, because the last step lies before the present. */
const commits = annotation(
  'Commits',
  'purple',
  `1000 * min by (commit) (last_over_time(${START}{${RUNS}}[$__interval] offset -$__interval) * on (scenario, run) group_left (commit) ${byRun(`0 * last_over_time(distributed_result_exit_code{${RUNS},commit!=""}[$__interval] offset -$__interval) + 1`, 'commit')})`,
)
  .titleFormat('{{commit}}')
  .textFormat('A run of this commit')
  .useValueForTime(true);

export const runs = board({
  uid: RUNS_UID,
  title: 'Runs',
  description:
    'All runs with their verdicts and main figures. A row leads to its run, and to a comparison with the run before it.',
  of: [keptValues('scenario', 'Scenarios that are shown.')],
  annotations: [commits],
  whyEmpty: 'No run pushed a result in this time range. Start a run while the stack is up, or give it --push-metrics.',
  rows: [
    { title: 'Runs', panels: [runTable] },
    {
      title: 'Trend, with a point for each run. Drag over a chart to spread them out',
      panels: [
        trend({ title: 'p99', description: 'Response time of successes at the 99th percentile.', unit: 's' }, time('p99')),
        trend({ title: 'Rate', description: 'Requests that ended a second.', unit: 'reqps' }, RATE),
        trend({ title: 'Errors', description: 'Share of the requests that failed.', unit: 'percentunit' }, ERRORS),
      ],
    },
  ],
});
