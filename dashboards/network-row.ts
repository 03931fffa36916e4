// A run's row for the checks of its flows, and for how its requests use the network.

import type { Row } from './board.ts';
import { graph, HARNESS, rate } from './dashboard.ts';

const NO_EXCHANGES = 'No load over HTTP or gRPC had a response in this time range.';
const PART_SECONDS = rate('distributed_load_exchange_seconds_total', HARNESS, ['part']);
const EXCHANGES = rate('distributed_load_exchanges_total', HARNESS, []);

export const networkRow: Row = {
  title: 'Checks and network',
  firstId: 120,
  panels: [
    graph({
      title: 'Missed checks',
      description: 'Named checks of flows and scripts that did not pass, a second.',
      whyEmpty: 'No flow or k6 script made a named check in this time range.',
      unit: 'ops',
      queries: [{ expr: rate('distributed_flow_checks_total', `${HARNESS},value="false"`, ['name']), legend: '{{name}}' }],
    }),
    graph({
      title: 'Parts of a request',
      description:
        'Mean time that a success spent on the wait for a connection, on connecting, on TLS, until the first byte, and on the body.',
      whyEmpty: NO_EXCHANGES,
      unit: 's',
      queries: [{ expr: `${PART_SECONDS} / on () group_left () (${EXCHANGES} > 0)`, legend: '{{part}}' }],
    }),
    graph({
      title: 'Bytes',
      description: 'Bytes a second that the loads send and receive.',
      whyEmpty: NO_EXCHANGES,
      unit: 'Bps',
      queries: [{ expr: rate('distributed_load_bytes_total', HARNESS, ['direction']), legend: '{{direction}}' }],
    }),
  ],
};
