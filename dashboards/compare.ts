// Two runs of a scenario. The base is moved in time, so that both begin where the head does.

import { BigValueTextMode } from '@grafana/grafana-foundation-sdk/common';
import { type QueryVariableBuilder, VariableHide } from '@grafana/grafana-foundation-sdk/dashboard';
import { board, queryVariable } from './board.ts';
import { graph, type PanelOptions, stat } from './dashboard.ts';
import { type LastValue, REQUEST_TIME, REQUESTS, runFigures, type RunFigures } from './run-figures.ts';
import { KEPT, NO_EXIT_CODE, START, verdictsOf } from './run-queries.ts';
import { verdictTile } from './verdict-row.ts';

const RESPONSE = `${REQUEST_TIME}_bucket`;

type Side = 'base' | 'head';
const SIDES: readonly Side[] = ['base', 'head'];

const selector = (metric: string, side: Side, own = ''): string =>
  `${metric}{job="windtunnel-harness",scenario=~"$scenario",run="$${side}"${own}}`;
const moved = (side: Side): string => (side === 'base' ? ' offset ${shift}ms' : '');
/** Growth per second, on the head's clock. */
const growth = (metric: string, side: Side, own = ''): string =>
  `rate(${selector(metric, side, own)}[$__rate_interval]${moved(side)})`;
/** The value at the end of the run. */
const final = (metric: string, side: Side, own = ''): string => `last_over_time(${selector(metric, side, own)}${KEPT})`;

type Words = Omit<PanelOptions, 'queries'>;

const lastOf =
  (side: Side): LastValue =>
  (metric, own) =>
    final(metric, side, own);
const figures = (side: Side): RunFigures => runFigures(lastOf(side), lastOf(side), 'total');
const totals = (words: Words, expr: (figures: RunFigures) => string) =>
  stat({
    ...words,
    width: 6,
    queries: SIDES.map((side) => ({ expr: expr(figures(side)), legend: side, instant: true })),
  }).textMode(BigValueTextMode.ValueAndName);
/** A tile that shows names stays blank without data, so a series takes the place of the missing run. */
const missingRun = (why: string): string =>
  `label_replace(label_replace(vector(${NO_EXIT_CODE}), "run", "None", "", ""), "verdict", "${why}", "", "")`;
const verdict = (side: Side, whyEmpty: string) =>
  verdictTile({
    title: `Verdict of the ${side}`,
    whyEmpty,
    width: 12,
    queries: [
      { expr: `${verdictsOf(lastOf(side))} or on () ${missingRun(whyEmpty)}`, legend: '{{run}}: {{verdict}}', instant: true },
    ],
  }).height(3);
const courses = (words: Words, expr: (side: Side) => string, legend = '') =>
  graph({ ...words, width: 12, queries: SIDES.map((side) => ({ expr: expr(side), legend: `${side} ${legend}`.trim() })) })
    .overrideByRegexp('/^base/', [{ id: 'custom.lineStyle', value: { fill: 'dash', dash: [10, 10] } }])
    // The first line would be green, which reads as the run that passed.
    .overrideByName('base', [{ id: 'color', value: { mode: 'fixed', fixedColor: 'purple' } }])
    .overrideByName('head', [{ id: 'color', value: { mode: 'fixed', fixedColor: 'blue' } }]);

const startOf = (matchers: string): string => `last_over_time(${START}{job="windtunnel-harness",${matchers}}${KEPT})`;

/** The ids of runs begin with their time, so the newest comes first. */
function labelVariable(name: string, description: string, label: string, expr: string): QueryVariableBuilder {
  return queryVariable(name, description, `query_result(max by (${label}) (${expr}))`).regex(`/${label}="([^"]+)"/`);
}

export const compare = board({
  uid: 'windtunnel-compare',
  title: 'Two runs',
  description: 'Two runs of a scenario, laid over each other. Choose a time range that shows the head.',
  of: [
    labelVariable('head', 'The run whose time is shown.', 'run', startOf('run!=""')),
    labelVariable('scenario', 'A scenario of the head.', 'scenario', startOf('run="$head"')),
    labelVariable(
      'base',
      'An earlier run of that scenario.',
      'run',
      `${startOf('scenario=~"$scenario",run!=""')} < scalar(max(${final(START, 'head')}))`,
    ),
    queryVariable(
      'shift',
      'Milliseconds from the start of the base to that of the head. Without a base it is 1, so that the queries still parse.',
      `query_result(round(1000 * (max(${final(START, 'head')}) - max(${final(START, 'base')}))) or vector(1))`,
    )
      .regex(String.raw`/\} (-?\d+) /`)
      .hide(VariableHide.HideVariable),
  ],
  whyEmpty: 'Neither run has this figure, or the time range misses the head. Open the comparison from Runs.',
  rows: [
    {
      title: 'Verdicts',
      firstId: 100,
      panels: [verdict('base', 'The scenario has no earlier run.'), verdict('head', 'No run was pushed in the last 30 days.')],
    },
    {
      title: 'In all',
      firstId: 1,
      panels: [
        totals(
          { title: 'Succeeded', description: 'Requests that succeeded.', unit: 'none' },
          ({ count, failed }) => `${count} - ${failed}`,
        ),
        totals(
          { title: 'Errors', description: 'Share of the requests that failed.', unit: 'percentunit' },
          ({ errors }) => errors,
        ),
        totals({ title: 'p50', description: 'Median response time of successes.', unit: 's' }, ({ p50 }) => p50),
        totals({ title: 'p99', description: 'Response time of successes at the 99th percentile.', unit: 's' }, ({ p99 }) => p99),
      ],
    },
    {
      title: 'Over time. The base is dashed',
      panels: [
        ...[50, 99].map((p) =>
          courses(
            { title: `p${p} over time`, description: `Response time of successes at the ${p}th percentile.`, unit: 's' },
            (side) => `histogram_quantile(${p / 100}, sum by (le) (${growth(RESPONSE, side)})) >= 0`,
          ),
        ),
        courses(
          { title: 'Successes', description: 'Requests that succeed a second.', unit: 'reqps' },
          (side) => `sum(${growth(REQUESTS, side, ',outcome="ok"')})`,
        ),
        courses(
          { title: 'Failures', description: 'Requests a second that do not succeed.', unit: 'reqps' },
          (side) => `sum(${growth(REQUESTS, side, ',outcome!="ok"')})`,
        ),
      ],
    },
    {
      title: 'Members',
      whyEmpty: 'Neither run has measured a member in this time range.',
      panels: [
        courses(
          { title: 'CPU', description: 'Cores that each member uses.', unit: 'short' },
          (side) => `sum by (member) (${growth('distributed_member_cpu_seconds_total', side)})`,
          '{{member}}',
        ),
        courses(
          { title: 'Memory', description: 'Memory of each member.', unit: 'bytes' },
          (side) =>
            `sum by (member) (last_over_time(${selector('distributed_member_memory_bytes', side)}[$__rate_interval]${moved(side)}))`,
          '{{member}}',
        ),
      ],
    },
  ],
});
