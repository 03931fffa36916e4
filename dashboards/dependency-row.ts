// The home dashboard's row for the calls between services. It is empty in runs whose links read none.

import { graph, HARNESS, rate } from './dashboard.ts';

const CALLS = 'distributed_dependency_calls_total';
const SECONDS = 'distributed_dependency_call_seconds_total';
const BY_PAIR = ['from', 'to'];
const legend = '{{from}} → {{to}}';

export const dependencyRow = {
  title: 'Dependencies (from the survey before the load, in a run with two passes)',
  whyEmpty: 'No link read a call between services in this time range. Links read calls only in a system that the run starts.',
  panels: [
    graph({
      title: 'Calls',
      description: 'Statements and requests a second between each pair of services.',
      unit: 'ops',
      queries: [{ expr: rate(CALLS, HARNESS, BY_PAIR), legend }],
    }),
    graph({
      title: 'Failed calls',
      description: 'Statements and requests a second that end with an error.',
      unit: 'ops',
      queries: [{ expr: rate('distributed_dependency_errors_total', HARNESS, BY_PAIR), legend }],
    }),
    graph({
      title: 'Mean time of a call',
      description: 'From the request to the end of the response, as the link between the services has measured it.',
      unit: 's',
      queries: [{ expr: `${rate(SECONDS, HARNESS, BY_PAIR)} / ${rate(CALLS, HARNESS, BY_PAIR)}`, legend }],
    }),
    graph({
      title: 'Queries and calls with the most time',
      description: 'Mean number of these calls that are in flight, for the ten largest.',
      unit: 'short',
      width: 24,
      queries: [
        {
          expr: `topk(10, ${rate(SECONDS, HARNESS, ['to', 'db_query_text', 'route'])})`,
          legend: '{{to}}: {{db_query_text}}{{route}}',
        },
      ],
    }),
  ],
};
