// The dashboard of one run. It asks only for the harness's metrics, so it has data for any system.

import { board } from './board.ts';
import {
  current,
  faultStates,
  graph,
  HARNESS,
  heatmap,
  lines,
  MEMBERS,
  outcomeGraph,
  type PanelOptions,
  phaseStates,
  quantile,
  rate,
  stat,
} from './dashboard.ts';
import { dependencyRow } from './dependency-row.ts';
import { networkRow } from './network-row.ts';
import { errorTable, requestTable } from './request-tables.ts';
import { REQUEST_TIME as RESPONSE, REQUESTS, runFigures } from './run-figures.ts';
import { lastInRange, lastKept, ofShownRuns } from './run-queries.ts';
import { evidenceRow, reasonRow, verdictRow } from './verdict-row.ts';

const OPERATIONS = 'distributed_load_operations_total';
const SUCCEEDED = `${HARNESS},outcome="ok"`;
const FAILED = `${HARNESS},outcome!="ok"`;
const BY_NAME = ['load', 'name'];
const legend = '{{load}} {{name}}';

const percentile = (p: number) => ({ expr: quantile(p / 100, RESPONSE, HARNESS, []), legend: `p${p}` });
const ofMembers = (metric: string) => lines('sum', ['member'], current(metric, HARNESS, MEMBERS));
const growthOfMembers = (metric: string, ...words: string[]) => ({
  expr: rate(metric, `${HARNESS},${MEMBERS}`, ['member']),
  legend: ['{{member}}', ...words].join(' '),
});

const TOTAL = runFigures(lastKept, lastInRange, 'total');

function tile(title: string, meaning: string, unit: string, expr: string): PanelOptions {
  const description = `${meaning} Until the run has pushed its result, the figure is an estimate.`;
  return { title, description, unit, width: 6, queries: [{ expr: ofShownRuns(expr), legend: '{{scenario}}', instant: true }] };
}

export const home = board({
  uid: 'windtunnel-home',
  title: 'Run',
  description: "The verdict of a run, and its load, errors, latency, faults and each member's resources, whatever is under test.",
  of: 'any system',
  rows: [
    verdictRow,
    {
      title: 'Figures. Response times are of successful requests only',
      firstId: 1,
      whyEmpty: 'No request ended, or none succeeded.',
      panels: [
        stat(tile('Rate', 'Requests that ended a second.', 'reqps', TOTAL.rate)),
        stat(tile('Errors', 'Share of the requests that failed, or whose outcome is not known.', 'percentunit', TOTAL.errors)),
        stat(tile('p50', 'Median response time of successes.', 's', TOTAL.p50)),
        stat(tile('p99', 'Response time of successes at the 99th percentile.', 's', TOTAL.p99)),
      ],
    },
    {
      title: 'Latency',
      firstId: 13,
      whyEmpty: 'No request succeeded in this time range.',
      panels: [
        graph({
          title: 'Response time',
          description: 'Of requests that succeeded, with their waits in the client.',
          unit: 's',
          queries: [50, 95, 99].map(percentile),
        }),
        graph({
          title: 'p99 by request',
          description: 'Response time of successes at the 99th percentile.',
          unit: 's',
          queries: [{ expr: quantile(0.99, RESPONSE, HARNESS, BY_NAME), legend }],
        }),
        heatmap({
          title: 'Distribution of response times',
          description: 'Successes by how long they took. Two bands are two kinds of responses.',
          unit: 's',
          queries: [{ expr: `sum by (le) (increase(${RESPONSE}_bucket{${HARNESS}}[$__rate_interval]))`, legend: '{{le}}' }],
        }),
        graph({
          title: 'Traces',
          description:
            'The p99 of operations, or of whole iterations. After the run, each point is a kept trace, and opens it in Jaeger until Jaeger restarts.',
          unit: 's',
          width: 24,
          queries: [
            { expr: quantile(0.99, 'distributed_load_response_time_seconds', HARNESS, []), legend: 'p99', exemplars: true },
          ],
        }),
      ],
    },
    {
      title: 'Requests',
      id: 131,
      firstId: 5,
      whyEmpty: 'No request ended, or none succeeded.',
      panels: [requestTable, errorTable],
    },
    reasonRow,
    evidenceRow,
    {
      title: 'Load and errors',
      firstId: 8,
      panels: [
        graph({
          title: 'Users',
          description: 'Virtual users that are active, with those in think time.',
          unit: 'short',
          width: 12,
          queries: [lines('sum', ['load'], current('distributed_load_users', HARNESS))],
        }),
        outcomeGraph(
          {
            title: 'Load',
            description:
              'Iterations or operations a second that were due, that succeeded, and that were dropped because no user was free.',
            unit: 'ops',
            width: 12,
            queries: [
              { expr: rate('distributed_load_offered_total', HARNESS, []), legend: 'offered' },
              { expr: rate(OPERATIONS, SUCCEEDED, []), legend: 'succeeded' },
              { expr: rate('distributed_load_dropped_total', HARNESS, []), legend: 'dropped' },
            ],
          },
          { offered: 'blue', succeeded: 'green', dropped: 'red' },
        ),
        graph({
          title: 'Successes by request',
          description: 'Requests that succeed a second.',
          unit: 'reqps',
          width: 12,
          queries: [{ expr: rate(REQUESTS, SUCCEEDED, BY_NAME), legend }],
        }),
        graph({
          title: 'Errors by request',
          description: 'Requests a second that fail, or whose outcome is not known.',
          unit: 'reqps',
          width: 12,
          queries: [{ expr: rate(REQUESTS, FAILED, BY_NAME), legend }],
        }),
      ],
    },
    { ...dependencyRow, firstId: 18 },
    { title: 'Phases and faults', panels: [phaseStates(), faultStates()] },
    {
      title: 'Members',
      whyEmpty:
        'No member was measured in this time range. A run cannot read the resources of a service that it knows only by URL.',
      panels: [
        graph({
          title: 'CPU',
          description: 'Cores that each member uses. A program with one thread is saturated at 1.',
          unit: 'short',
          width: 12,
          queries: [growthOfMembers('distributed_member_cpu_seconds_total')],
        }),
        graph({
          title: 'Memory',
          description: 'Memory of each member. Under a constant load it should level off.',
          unit: 'bytes',
          width: 12,
          queries: [ofMembers('distributed_member_memory_bytes')],
        }),
        graph({
          title: 'Threads',
          description: 'Threads of each member.',
          unit: 'short',
          queries: [ofMembers('distributed_member_threads')],
        }),
        graph({
          title: 'Open files',
          description: 'File descriptors of each member, its sockets among them.',
          unit: 'short',
          queries: [ofMembers('distributed_member_open_files')],
        }),
        graph({
          title: 'Disk',
          description: 'Bytes a second that each member reads from disks and writes to them.',
          unit: 'Bps',
          queries: [
            growthOfMembers('distributed_member_disk_read_bytes_total', 'read'),
            growthOfMembers('distributed_member_disk_written_bytes_total', 'written'),
          ],
        }),
      ],
    },
    networkRow,
  ],
});
