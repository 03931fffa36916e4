// The reference cluster at a glance: rate, errors and duration of the nodes' answers.

import { board } from './board.ts';
import {
  CLUSTER,
  current,
  graph,
  heatmap,
  lines,
  NODES,
  once,
  outcomeGraph,
  quantile,
  rate,
  stat,
  states,
  TARGET,
  withoutIdleNames,
} from './dashboard.ts';

const DURATION = 'distributed_request_duration_seconds';
const TERMS_OF_LEADERS = `${current('distributed_raft_term', CLUSTER)} and on (${TARGET}) distributed_raft_role{${CLUSTER},role="leader"} == 1`;

/** A chart's window grows with the time range, and would average a peak away. This one stays at four scrapes. */
const PEAK_RATE = `max_over_time(${rate('distributed_requests_total', NODES, [], '4s')}[$__range:1s])`;

export const overview = board({
  uid: 'windtunnel-overview',
  title: 'Reference cluster',
  description: 'Rate, errors and duration of the requests to the nodes, with the faults shaded.',
  rows: [
    {
      title: 'At a glance, as the nodes saw it. Each retry of a client counts as a request',
      whyEmpty: 'No node is in view.',
      panels: [
        stat({
          title: 'Peak rate',
          description: 'The most requests a second that the chosen nodes answered in the time range, over four seconds.',
          unit: 'reqps',
          queries: [{ expr: PEAK_RATE, legend: 'requests', instant: true }],
        }),
        stat({
          title: 'Errors',
          description:
            'Share of the requests in the time range that were not answered ok. A leader that is gone makes followers refuse writes.',
          unit: 'percentunit',
          queries: [
            {
              expr: `${rate('distributed_requests_total', `${NODES},outcome!="ok"`, [], '$__range')} / ${rate('distributed_requests_total', NODES, [], '$__range')}`,
              legend: 'errors',
              instant: true,
            },
          ],
        }),
        stat({
          title: 'p99',
          description:
            'Time from receiving a request to answering it, at the 99th percentile of the time range, estimated from buckets.',
          unit: 's',
          queries: [{ expr: quantile(0.99, DURATION, NODES, [], '$__range'), legend: 'p99', instant: true }],
        }),
        stat(
          {
            title: 'Nodes down',
            description: 'Nodes that do not answer Prometheus. The others go on as long as they are a majority.',
            unit: 'short',
            queries: [{ expr: `sum(${once(`1 - (up{${NODES}} >= 0)`)})`, legend: 'down' }],
          },
          ['text', [0, 'green'], [1, 'orange'], [2, 'red']],
        ),
        stat(
          {
            title: 'Leaders',
            description:
              'Leaders of one term, among all nodes: one. None is an election or no majority, two are a split brain. One that has not heard of its successor yet has an older term.',
            unit: 'short',
            queries: [
              {
                expr: `max(count_values by (scenario, run) ("term", ${TERMS_OF_LEADERS})) or 0 * max(up{${CLUSTER}} >= 0)`,
                legend: 'leaders',
              },
            ],
          },
          ['text', [0, 'red'], [1, 'green'], [2, 'red']],
        ),
        stat({
          title: 'Connections',
          description: 'Sessions of clients, sockets and streams of peers, together.',
          unit: 'short',
          queries: [{ expr: `sum(${once(current('distributed_active_connections', NODES))})`, legend: 'connections' }],
        }),
      ],
    },
    {
      title: 'Rate',
      panels: [
        graph({
          title: 'Requests by node',
          description: 'Requests answered a second. Writes go to the leader, so it has most.',
          unit: 'reqps',
          width: 12,
          queries: [{ expr: rate('distributed_requests_total', NODES, ['instance']), legend: '{{instance}}' }],
        }),
        withoutIdleNames(
          outcomeGraph({
            title: 'Requests by method and outcome',
            description: 'ok; fail: definitely not applied; info: maybe applied.',
            unit: 'reqps',
            width: 12,
            queries: [
              { expr: rate('distributed_requests_total', NODES, ['method', 'outcome']), legend: '{{method}} {{outcome}}' },
            ],
          }),
        ),
      ],
    },
    {
      title: 'Errors',
      panels: [
        graph({
          title: 'Errors by code',
          description:
            'Errors answered a second, by the code of the error registry. not-leader and no-leader belong to an election.',
          whyEmpty: 'No node of the reference cluster answered with an error in this time range.',
          unit: 'reqps',
          queries: [{ expr: `${rate('distributed_errors_total', NODES, ['code'])} > 0`, legend: '{{code}}' }],
        }),
        graph({
          title: 'Malformed trace headers',
          description: 'Requests a second whose traceparent or baggage could not be read: their callers have a bug.',
          unit: 'reqps',
          queries: [{ expr: rate('distributed_context_problems_total', NODES, ['transport']), legend: '{{transport}}' }],
        }),
        states(
          {
            title: 'Nodes',
            description: 'Whether each node answered Prometheus.',
            width: 8,
            queries: [{ expr: `min by (instance) (up{${NODES}} >= 0)`, legend: '{{instance}}' }],
          },
          { 0: { text: 'down', color: 'red' }, 1: { text: 'up', color: 'green' } },
        ),
      ],
    },
    {
      title: 'Duration',
      panels: [
        graph({
          title: 'Duration by method',
          description: 'At the median and the 99th percentile. Points are traces of single requests.',
          unit: 's',
          queries: [
            { expr: quantile(0.5, DURATION, NODES, ['method']), legend: '{{method}} p50' },
            { expr: quantile(0.99, DURATION, NODES, ['method']), legend: '{{method}} p99', exemplars: true },
          ],
        }),
        graph({
          title: 'p99 by node',
          description: 'A node that is slower than the others has a slow disk, a busy machine or a bad link.',
          unit: 's',
          queries: [{ expr: quantile(0.99, DURATION, NODES, ['instance']), legend: '{{instance}}', exemplars: true }],
        }),
        heatmap({
          title: 'Distribution',
          description: 'Requests by how long they took.',
          unit: 's',
          queries: [
            { expr: `sum by (le) (${once(`increase(${DURATION}_bucket{${NODES}}[$__rate_interval])`)})`, legend: '{{le}}' },
          ],
        }),
      ],
    },
    {
      title: 'Saturation',
      panels: [
        graph({
          title: 'Connections by transport',
          description: 'Open now, by what they are for.',
          unit: 'short',
          width: 12,
          queries: [lines('sum', ['instance', 'transport'], current('distributed_active_connections', NODES))],
        }),
        graph({
          title: 'Writes that wait',
          description: 'Proposals that are not applied yet, and messages in the mailbox of the Raft actor.',
          unit: 'short',
          width: 12,
          queries: [
            lines('sum', ['instance'], current('distributed_raft_in_flight_proposals', NODES), 'proposals'),
            lines('sum', ['instance'], current('distributed_actor_mailbox_depth', NODES), 'messages'),
          ],
        }),
      ],
    },
  ],
});
