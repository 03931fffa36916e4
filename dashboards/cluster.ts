// The dashboard of any cluster: who leads, who reaches whom, what that costs, and what its members report themselves.

import { type QueryVariableBuilder, VariableSort } from '@grafana/grafana-foundation-sdk/dashboard';
import { board, NO_LINKS, queryVariable } from './board.ts';
import { costRow } from './cost-tables.ts';
import {
  current,
  faultStates,
  graph,
  HARNESS,
  MEMBERS,
  outcomeGraph,
  quantile,
  type Query,
  rate,
  RECORDED,
  states,
  TARGET,
} from './dashboard.ts';
import { REQUEST_TIME, REQUESTS } from './run-figures.ts';
import { faultTable, verdictPanels } from './verdict-row.ts';

const UID = 'windtunnel-cluster';
/** Matchers of the metrics that members report, whatever their job is called. */
const OWN = `job!="windtunnel-harness",${RECORDED},run!=""`;
const NO_OWN_METRICS = 'The run scrapes no member in this time range. Give the service the option metrics.';

const ROLES = [
  { text: 'down', color: 'red' },
  { text: 'up', color: 'purple' },
  { text: 'follower', color: 'blue' },
  { text: 'pre-candidate', color: 'yellow' },
  { text: 'candidate', color: 'orange' },
  { text: 'leader', color: 'green' },
];

const hasRole = (role: string): string =>
  `(max by (member) (${current('distributed_member_role', HARNESS, `${MEMBERS},role="${role}"`)}) == 1)`;

/** Query for the growth of a link's counter between its last two scrapes. A longer window would blur the edges of a fault. */
const growth = (name: string, offset = ''): string =>
  `sum by (from, to) (irate(distributed_link_${name}_total{${HARNESS}}[$__rate_interval]${offset}) and on (${TARGET}) up{${HARNESS}} == 1)`;
/** Some data may have passed just before a fault began, so the next second counts too. */
const HOLDS_ALL = `sum by (from, to) (${current('distributed_link_held_bytes', HARNESS)}) > 0 and (${growth('bytes')} == 0 or ${growth('bytes', ' offset -1s')} == 0)`;

/** The first state whose condition holds applies. */
const LINK_STATES = [
  { text: 'blocked', color: 'red', expr: `${growth('refused')} > 0 or ${growth('blocked_packets')} > 0` },
  { text: 'slowed', color: 'orange', expr: `${growth('slowed_chunks')} > 0` },
  { text: 'blocked', color: 'red', expr: HOLDS_ALL },
  { text: 'reaches', color: 'green', expr: `${growth('bytes')} > 0` },
  { text: 'silent', color: 'transparent', expr: growth('bytes') },
];

/** Returns the query and the names of states, each of which is numbered by its position. */
function firstOf(all: readonly { readonly text: string; readonly color: string; readonly expr: string }[]) {
  return {
    expr: all.map(({ expr }, at) => `0 * (${expr}) + ${at}`).join(' or '),
    named: Object.fromEntries(all.map(({ text, color }, at) => [at, { text, color }])),
  };
}

const roles = firstOf(ROLES.map((role) => ({ ...role, expr: hasRole(role.text) })));
const linkStates = firstOf(LINK_STATES);

/** Offers the members' own metrics whose names match a pattern. */
function metricVariable(name: string, label: string, pattern: string): QueryVariableBuilder {
  const query = `label_values({${OWN},__name__=~"${pattern}"}, __name__)`;
  return queryVariable(name, `The members' metric for the panel '${label}'.`, query).label(label).sort(VariableSort.NaturalAsc);
}

const chosenMetric = (variable: string, kind = ''): string => `{${OWN},instance=~"$member",__name__=~"$${variable}"${kind}}`;

function p99(selector: string): Query {
  const expr = `histogram_quantile(0.99, sum by (le, instance) (rate(${selector}[$__rate_interval]))) >= 0`;
  return { expr, legend: '{{instance}} p99' };
}

/** Members may measure their round trips seldom: etcd does so twice a minute. In between, this shows all their measurements so far. */
function roundTrips(): Query {
  const selector = chosenMetric('round_trip');
  const { expr, legend } = p99(selector);
  const soFar = `histogram_quantile(0.99, sum by (le, instance) (last_over_time(${selector}[$__rate_interval]))) >= 0`;
  return { expr: `${expr} or ${soFar}`, legend };
}

export const cluster = board({
  uid: UID,
  title: 'Cluster',
  description: "The roles of any system's members, its faults, who reaches whom, its costs, and the members' own metrics.",
  of: 'any system',
  moreVariables: [
    metricVariable('round_trip', 'Round trips', '.*(round_trip|rtt).*_seconds_bucket'),
    metricVariable('commit_time', 'Commit time', '.*(commit|sync)(_duration|_latency|_time)?_seconds_bucket'),
    metricVariable('metric', 'Own metric', '.+'),
  ],
  rows: [
    { title: 'Verdict', panels: [...verdictPanels(UID), faultTable()] },
    {
      title: 'Roles, faults and links',
      panels: [
        states(
          {
            title: 'Roles',
            description: 'What each member takes itself for. A member that does not say whether it leads is up.',
            whyEmpty: 'No member ran in this time range. A run knows no members of a service that it knows only by URL.',
            width: 24,
            queries: [{ expr: roles.expr, legend: '{{member}}' }],
          },
          roles.named,
        ).height(6),
        faultStates().span(24).height(4),
        states(
          {
            title: 'Who reaches whom',
            description:
              'What each link did with the data of its sender. A silent link got none, so nobody knows whether it would pass. The client is the load.',
            whyEmpty: NO_LINKS,
            width: 24,
            queries: [{ expr: linkStates.expr, legend: '{{from}} → {{to}}' }],
          },
          linkStates.named,
        ).height(10),
      ],
    },
    costRow,
    {
      title: 'What the load saw',
      panels: [
        outcomeGraph({
          title: 'Requests by outcome',
          description: 'Requests that ended a second. ok: succeeded; fail: definitely not applied; info: maybe applied.',
          unit: 'reqps',
          width: 12,
          queries: [{ expr: rate(REQUESTS, HARNESS, ['outcome']), legend: '{{outcome}}' }],
        }),
        graph({
          title: 'p99 by request',
          description: 'Response time of successes at the 99th percentile.',
          whyEmpty: 'No request succeeded in this time range.',
          unit: 's',
          width: 12,
          queries: [{ expr: quantile(0.99, REQUEST_TIME, HARNESS, ['load', 'name']), legend: '{{load}} {{name}}' }],
        }),
      ],
    },
    {
      title: "The members' own metrics",
      panels: [
        graph({
          title: 'Round trips',
          description:
            'Time of a round trip from each member to its peers, by the histogram that the variable of this name chooses. Without a new measurement, it shows those so far.',
          whyEmpty: 'No member measured a round trip in this time range, in a histogram with round_trip or rtt in its name.',
          unit: 's',
          queries: [roundTrips()],
        }),
        graph({
          title: 'Commit time',
          description:
            'Time that each member needs to make a write durable, by the histogram that the variable of this name chooses.',
          whyEmpty: 'No member measured a commit in this time range, in a histogram with commit or sync in its name.',
          unit: 's',
          queries: [p99(chosenMetric('commit_time'))],
        }),
        graph({
          title: 'Own metric',
          description: 'The metric that the variable of this name chooses, summed over its labels, in its own unit.',
          whyEmpty: NO_OWN_METRICS,
          unit: 'short',
          queries: [
            p99(chosenMetric('metric', ',__name__=~".+_bucket"')),
            {
              expr: `sum by (instance) (rate(${chosenMetric('metric', ',__name__=~".+_(total|count|sum)"')}[$__rate_interval]))`,
              legend: '{{instance}} a second',
            },
            {
              expr: `sum by (instance) (last_over_time(${chosenMetric('metric', ',__name__!~".+_(total|count|sum|bucket)"')}[$__rate_interval]))`,
              legend: '{{instance}}',
            },
          ],
        }),
      ],
    },
  ],
});
