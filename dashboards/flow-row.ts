// The harness dashboard's row for user flows. It is empty in runs without any.

import { graph, HARNESS, outcomeGraph, percentiles, rate, withoutIdleNames } from './dashboard.ts';

const BY_NAME = ['name'];
const legend = '{{name}}';

/** Query for the share of true values. */
const share = (metric: string): string =>
  `${rate(metric, `${HARNESS},value="true"`, BY_NAME)} / ${rate(metric, HARNESS, BY_NAME)}`;

export const flowRow = {
  title: 'User flows',
  whyEmpty: 'No flow or k6 script recorded this in the time range.',
  panels: [
    withoutIdleNames(
      outcomeGraph({
        title: 'Requests of flows',
        description: 'Requests that ended a second, by their name and outcome.',
        unit: 'reqps',
        width: 8,
        queries: [
          { expr: rate('distributed_flow_requests_total', HARNESS, ['name', 'outcome']), legend: '{{name}} {{outcome}}' },
        ],
      }),
    ),
    graph({
      title: 'Time of requests',
      description: 'From the send to the end of the answer, of requests that succeeded.',
      unit: 's',
      width: 8,
      queries: percentiles('distributed_flow_request_time_seconds', HARNESS, 'name'),
    }),
    graph({
      title: 'Streamed answers',
      description: 'Time to the first event, and between two events.',
      unit: 's',
      width: 8,
      queries: [
        ...percentiles('distributed_flow_first_event_seconds', HARNESS, 'name').map((query) => ({
          ...query,
          legend: `first: ${query.legend}`,
        })),
        ...percentiles('distributed_flow_event_gap_seconds', HARNESS, 'name').map((query) => ({
          ...query,
          legend: `gap: ${query.legend}`,
        })),
      ],
    }),
    graph({
      title: 'Checks and rates',
      description: "Share of the checks that passed, and of true values in the flows' own rates.",
      unit: 'percentunit',
      width: 8,
      queries: [
        { expr: share('distributed_flow_checks_total'), legend: `check ${legend}` },
        { expr: share('distributed_flow_rate_values_total'), legend: `rate ${legend}` },
      ],
    }),
    graph({
      title: 'Counters',
      description: "Growth of the flows' own counters, a second.",
      unit: 'short',
      width: 8,
      queries: [{ expr: rate('distributed_flow_counter_total', HARNESS, BY_NAME), legend }],
    }),
    graph({
      title: 'Trends',
      description: "Mean of the latest values of the flows' own trends. Their percentiles are in the result.",
      unit: 'short',
      width: 8,
      queries: [
        {
          expr: `sum by (name) (delta(distributed_flow_trend_accumulated{${HARNESS}}[$__rate_interval])) / sum by (name) (increase(distributed_flow_trend_values_total{${HARNESS}}[$__rate_interval]))`,
          legend,
        },
      ],
    }),
  ],
};
