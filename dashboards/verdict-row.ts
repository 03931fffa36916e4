// The panels that show a scenario's verdict as the run has pushed it. They judge nothing themselves.

import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import { BigValueGraphMode, BigValueTextMode, VizTextDisplayOptionsBuilder } from '@grafana/grafana-foundation-sdk/common';
import type { Panel } from '@grafana/grafana-foundation-sdk/dashboard';
import type { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat';
import type { Row } from './board.ts';
import { type PanelOptions, stat } from './dashboard.ts';
import { linkToRun, rangeColumns, startColumn, VERDICT_TONES } from './run-columns.ts';
import { byRun, lastKept, ofShownRuns, rangesOf, verdictsOf } from './run-queries.ts';
import { cell, type Column, table, type TableOptions, type Tones } from './table.ts';

const NO_RUN = 'No run was pushed in the last 30 days.';
const OR_RUNNING = 'or the scenario has not ended.';
/** Pixels. Grafana would choose a size at which a verdict of two lines is cut off. */
const VERDICT_FONT_SIZE = 22;
/** A chart has about this many points, so in a longer time range it has less than one for each second. */
const MAX_EXACT_RANGE_MS = 500_000;

const SCENARIO: readonly Column[] = [
  { label: 'run', isHidden: true },
  { label: 'scenario', width: 120 },
];

const RESULT_TONES: Tones = {
  values: {
    ...Object.fromEntries(['held', 'valid', 'all passed'].map((word) => [word, { color: 'green' }])),
    ...Object.fromEntries(['not held', 'violated'].map((word) => [word, { color: 'red' }])),
    ...Object.fromEntries(['unknown', 'not judged'].map((word) => [word, { text: 'undecided', color: 'orange' }])),
  },
  otherwise: 'orange',
};

const RANGE_TONES: Tones = {
  values: {
    0: { text: 'fit this run', color: 'transparent' },
    1: { text: 'do not cover the run: click it', color: 'orange' },
    2: { text: 'average the run away: click it', color: 'orange' },
  },
  otherwise: 'transparent',
};

export function verdictTile(options: Omit<PanelOptions, 'description' | 'unit'>): StatBuilder {
  const description = 'The verdict of the report. A scenario has none while it runs, or if its run was killed.';
  return stat({ ...options, description, unit: 'none' }, ['text', [0, 'green'], [1, 'red']])
    .textMode(BigValueTextMode.Name)
    .text(new VizTextDisplayOptionsBuilder().valueSize(VERDICT_FONT_SIZE))
    .graphMode(BigValueGraphMode.None);
}

/** Query for how well the time range fits each run: see `RANGE_TONES`. */
function rangeFit(): string {
  const { from, to } = rangesOf(lastKept);
  // The margins of a run's range, and those of a live view, may be cut off.
  const misses = `((${from}) + 10000 < \${__from}) or ((${to}) - 10000 > \${__to})`;
  const isLong = `4 * clamp_min((${to}) - (${from}), ${MAX_EXACT_RANGE_MS / 4}) < \${__to} - \${__from}`;
  return `0 * (${misses}) + 1 or 0 * (${isLong}) + 2 or 0 * (${from})`;
}

/** Returns a table of the labels of a metric that a run pushes with its result. The value orders the rows. */
function resultTable(
  metric: string,
  labels: readonly (Column & { readonly label: string })[],
  options: Omit<TableOptions, 'columns'>,
  value: Partial<Column> = { isHidden: true },
): Builder<Panel> {
  const expr = ofShownRuns(byRun(lastKept(metric), ...labels.map(({ label }) => label)));
  return table({ sortBy: { field: 'rank' }, ...options, columns: [...SCENARIO, { head: 'rank', ...value, expr }, ...labels] });
}

/** Returns the verdict, the run that is shown, and its reasons. @param uid of the dashboard that they stand in */
export function verdictPanels(uid: string): [Builder<Panel>, Builder<Panel>, Builder<Panel>] {
  const links = [linkToRun('Show this run at its own time range', uid)];
  const columns: Column[] = [
    { label: 'run', links, width: 255 },
    { label: 'scenario' },
    { label: 'commit', width: 85 },
    { label: 'verdict', width: 215, tones: VERDICT_TONES },
    { head: 'exit code', expr: verdictsOf(lastKept), isHidden: true },
    startColumn(lastKept),
    { head: 'the charts', expr: rangeFit(), tones: RANGE_TONES, links, width: 220 },
    ...rangeColumns(lastKept),
  ];
  // Several verdicts would not fit the tile. It shows one that is no pass, if there is any, and the table has them all.
  const queries = [
    { expr: `topk(1, ${ofShownRuns(verdictsOf(lastKept))})`, legend: '{{scenario}}: {{verdict}}', instant: true } as const,
  ];
  return [
    verdictTile({ title: 'Verdict', whyEmpty: NO_RUN, width: 5, queries }).height(5),
    table({
      title: 'Run',
      description: 'The latest chosen run of each scenario. Tiles and tables show this run, and charts show the time range.',
      whyEmpty: NO_RUN,
      width: 19,
      height: 5,
      sortBy: { field: 'exit code', desc: true },
      columns: columns.map((column) => ('expr' in column ? { ...column, expr: ofShownRuns(column.expr) } : column)),
    }),
    resultTable(
      'distributed_result_reason_rank',
      [
        { label: 'kind', width: 90, tones: { values: { reason: { color: 'red' } }, otherwise: 'orange' } },
        { label: 'reason', head: 'why', wraps: true },
      ],
      {
        title: 'Reasons',
        description: 'Why the scenario did not pass, the most serious first, and its warnings.',
        whyEmpty: `No reasons and no warnings, ${OR_RUNNING}`,
        height: 7,
      },
    ),
  ];
}

export function faultTable(): Builder<Panel> {
  return resultTable(
    'distributed_result_fault_start_seconds',
    [
      { label: 'fault', wraps: true },
      { label: 'during', width: 120 },
      { label: 'effect', head: 'operations', wraps: true },
    ],
    {
      title: 'Faults of the run',
      description: 'Each fault with its members, its time from the start of the scenario, and what happened to the operations.',
      whyEmpty: `No faults, ${OR_RUNNING}`,
      height: 7,
    },
  );
}

const traceTable = resultTable(
  'distributed_result_trace_seconds',
  [
    { label: 'name', head: 'operation' },
    { label: 'outcome', width: 150 },
    { label: 'phase', width: 90 },
    {
      label: 'jaeger',
      head: 'in Jaeger until it restarts',
      width: 280,
      links: [{ title: 'This trace in Jaeger', url: `\${jaeger:raw}/trace/${cell('trace_id')}`, targetBlank: true }],
    },
    { label: 'page', head: 'always in the HTML report', width: 370 },
    { label: 'trace_id', isHidden: true },
  ],
  {
    title: 'Slowest traces of whole operations: up to 3 successes and 3 failures',
    description:
      "An operation, or an iteration of a flow, may send several requests, so it can take longer than any row of Requests. Jaeger forgets its traces when it restarts, and the run's HTML page keeps them.",
    whyEmpty: `No kept traces, ${OR_RUNNING}`,
    sortBy: { field: 'response time', desc: true },
    height: 8,
  },
  { head: 'response time', unit: 's', width: 130 },
);

const [verdict, shownRun, ...reasons] = verdictPanels('windtunnel-home');

export const verdictRow: Row = { title: 'Verdict', firstId: 100, panels: [verdict, shownRun] };

export const reasonRow: Row = {
  title: 'Reasons, thresholds and findings',
  id: 130,
  firstId: 102,
  panels: [
    ...reasons,
    resultTable(
      'distributed_result_judgement_rank',
      [
        { label: 'result', width: 95, tones: RESULT_TONES },
        { label: 'name', wraps: true },
        { label: 'limit', width: 110 },
        { label: 'observed', wraps: true },
      ],
      {
        title: 'Thresholds and checks',
        description:
          "The scenario's thresholds, the checkers' verdicts and the named checks. Those that did not hold come first.",
        whyEmpty: `No thresholds and no checks, ${OR_RUNNING}`,
        width: 12,
        height: 11,
      },
    ),
    resultTable(
      'distributed_result_finding_rank',
      [
        { label: 'finding', wraps: true },
        { label: 'remedy', wraps: true },
      ],
      {
        title: 'Findings',
        description: "The most important causes of slowness and errors. The run's HTML page has their evidence.",
        whyEmpty: `No findings, ${OR_RUNNING}`,
        width: 12,
        height: 11,
      },
    ),
  ],
};

export const evidenceRow: Row = { title: 'Faults and traces', firstId: 110, panels: [faultTable(), traceTable] };
