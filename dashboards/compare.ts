// Two runs of a scenario. The base is moved in time, so that both begin where the head does.

import { QueryVariableBuilder, VariableHide, VariableRefresh, VariableSort } from '@grafana/grafana-foundation-sdk/dashboard';
import { board, DATASOURCE, graph, NEUTRAL, type PanelOptions, stat } from './dashboard.ts';
import { REQUEST_TIME, REQUESTS, runFigures, type RunFigures } from './run-figures.ts';

const RESPONSE = `${REQUEST_TIME}_bucket`;
const START = 'distributed_load_start_time_seconds';
/** How far back runs are found, from the end of the dashboard's time range. */
const KEPT = '[30d]';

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

const figures = (side: Side): RunFigures => runFigures((metric, own) => final(metric, side, own), 'total');
const totals = (words: Words, expr: (figures: RunFigures) => string) =>
  stat(
    { ...words, width: 6, queries: SIDES.map((side) => ({ expr: expr(figures(side)), legend: side, instant: true })) },
    NEUTRAL,
  );
const courses = (words: Words, expr: (side: Side) => string, legend = '') =>
  graph({ ...words, width: 12, queries: SIDES.map((side) => ({ expr: expr(side), legend: `${side} ${legend}`.trim() })) });

function variable(name: string, description: string, expr: string, regex: string): QueryVariableBuilder {
  const query = `query_result(${expr})`;
  return new QueryVariableBuilder(name)
    .label(name.replace(/^./, (letter) => letter.toUpperCase()))
    .description(description)
    .datasource(DATASOURCE)
    .query({ query, refId: name })
    .definition(query)
    .regex(regex)
    .refresh(VariableRefresh.OnTimeRangeChanged)
    .sort(VariableSort.AlphabeticalDesc);
}

/** The ids of runs begin with their time, so the newest comes first. */
const labelVariable = (name: string, description: string, label: string, own: string) =>
  variable(
    name,
    description,
    `max by (${label}) (last_over_time(${START}{job="windtunnel-harness",${own}}${KEPT}))`,
    `/${label}="([^"]+)"/`,
  );

export const compare = board({
  uid: 'windtunnel-compare',
  title: 'Two runs',
  description: 'Two runs of a scenario, laid over each other. Choose a time range that shows the head.',
  of: [
    labelVariable('head', 'The run whose time is shown.', 'run', 'run!=""'),
    labelVariable('scenario', 'A scenario of the head.', 'scenario', 'run="$head"'),
    labelVariable('base', 'An earlier run of that scenario.', 'run', 'scenario=~"$scenario",run!="$head"'),
    variable(
      'shift',
      'Milliseconds from the start of the base to that of the head. Without a base it is 1, so that the queries still parse.',
      `round(1000 * (max(${final(START, 'head')}) - max(${final(START, 'base')}))) or vector(1)`,
      String.raw`/\} (-?\d+) /`,
    ).hide(VariableHide.HideVariable),
  ],
  rows: [
    {
      title: 'In all',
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
      title: 'Over time',
      panels: [
        ...[50, 99].map((p) =>
          courses(
            { title: `p${p} over time`, description: `Response time of successes at the ${p}th percentile.`, unit: 's' },
            (side) => `histogram_quantile(${p / 100}, sum by (le) (${growth(RESPONSE, side)}))`,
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
