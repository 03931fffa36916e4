// Dashboard of the harness: its load, the answers, and whether its measurements are reliable.

import { board, NO_LINKS } from './board.ts';
import {
  current,
  EVERYBODY,
  faultStates,
  graph,
  HARNESS,
  heatmap,
  outcomeGraph,
  percentiles,
  phaseStates,
  quantile,
  type Query,
  rate,
  stat,
} from './dashboard.ts';
import { flowRow } from './flow-row.ts';
import { runFigures } from './run-figures.ts';
import { lastInRange, lastKept, lastOfRun, ofShownRuns } from './run-queries.ts';

const RESPONSE = 'distributed_load_response_time_seconds';
const SERVICE = 'distributed_load_service_time_seconds';
const OPERATIONS = 'distributed_load_operations_total';
const DIRECTION = ['from', 'to'];
const direction = '{{from}} to {{to}}';

const total = (metric: string, own = ''): string => `sum by (scenario, run) (${lastOfRun(metric, own)})`;
const ofRun = (expr: string): Query => ({ expr: ofShownRuns(expr), legend: '{{scenario}}', instant: true });

/** A line for each generator, and one for the main thread, whose series lack that label. */
function byThread(gauge: string): Query {
  const generators = `label_replace(max by (generator) (${gauge}), "thread", "generator", "generator", ".+")`;
  return { expr: `label_replace(${generators}, "thread", "main thread", "generator", "")`, legend: '{{thread}} {{generator}}' };
}

export const harness = board({
  uid: 'windtunnel-harness',
  title: 'Harness',
  description: 'Offered and achieved load, response and service times, links, and the health of the instrument.',
  of: 'harness',
  rows: [
    {
      title: 'The latest run of each scenario: counts of whole operations, and the p99 of successful requests',
      panels: [
        stat({
          title: 'Succeeded',
          description: 'Operations of the scenario that ended ok.',
          unit: 'none',
          width: 5,
          queries: [ofRun(total(OPERATIONS, ',outcome="ok"'))],
        }),
        stat({
          title: 'Failed',
          description: 'Operations of the scenario that failed, those that fail by design left out.',
          unit: 'none',
          width: 5,
          queries: [ofRun(total(OPERATIONS, ',outcome!="ok"'))],
        }),
        stat({
          title: 'Dropped',
          description: 'Operations that were due and found no virtual user free.',
          unit: 'none',
          width: 5,
          queries: [ofRun(total('distributed_load_dropped_total'))],
        }),
        stat({
          title: 'p99',
          description: 'Response time of successful requests at the 99th percentile.',
          unit: 's',
          width: 5,
          queries: [ofRun(runFigures(lastKept, lastInRange, 'total').p99)],
        }),
        stat({
          title: 'Late by',
          description: 'How late operations began, at the 99th percentile. Beyond a fortieth of the deadline a run is invalid.',
          unit: 's',
          queries: [
            ofRun(`histogram_quantile(0.99, sum by (le, scenario, run) (${lastOfRun('distributed_load_lag_seconds_bucket')}))`),
          ],
        }),
      ],
    },
    {
      title: 'Load',
      panels: [
        outcomeGraph(
          {
            title: 'Offered and achieved',
            description:
              'Operations a second: due by the schedule, begun, and ended ok. A gap between the first two is the generator, between the last two the system.',
            unit: 'ops',
            width: 12,
            queries: [
              { expr: rate('distributed_load_offered_total', HARNESS, []), legend: 'offered' },
              { expr: rate('distributed_load_started_total', HARNESS, []), legend: 'started' },
              { expr: rate(OPERATIONS, `${HARNESS},outcome="ok"`, []), legend: 'achieved' },
            ],
          },
          { offered: 'blue', started: 'purple', achieved: 'green' },
        ),
        graph({
          title: 'Under way and dropped',
          description:
            'Operations that have begun and not ended, and those that were due and found no virtual user free, a second.',
          unit: 'short',
          width: 6,
          queries: [
            { expr: `sum(${current('distributed_load_in_flight', HARNESS)})`, legend: 'under way' },
            { expr: rate('distributed_load_dropped_total', HARNESS, ['load']), legend: '{{load}} dropped' },
          ],
        }),
        outcomeGraph({
          title: 'Outcomes',
          description:
            'Operations that ended a second. ok: answered, also a compare-and-set that found another value; fail: definitely not applied; info: maybe applied.',
          unit: 'ops',
          width: 6,
          queries: [{ expr: rate(OPERATIONS, HARNESS, ['outcome']), legend: '{{outcome}}' }],
        }),
      ],
    },
    { title: 'Phases and faults', panels: [phaseStates(), faultStates()] },
    {
      title: 'Times',
      panels: [
        graph({
          title: 'Response time',
          description:
            'Of successful operations, from the instant the schedule wanted them: what a user would have waited. Reports have exact percentiles.',
          unit: 's',
          queries: percentiles(RESPONSE, HARNESS, 'operation'),
        }),
        graph({
          title: 'Service time',
          description: 'From the actual send. If it is shorter than the response time, operations waited before they were sent.',
          unit: 's',
          queries: percentiles(SERVICE, HARNESS, 'operation'),
        }),
        heatmap({
          title: 'Distribution of response times',
          description: 'Successful operations by how long they took.',
          unit: 's',
          queries: [{ expr: `sum by (le) (increase(${RESPONSE}_bucket{${HARNESS}}[$__rate_interval]))`, legend: '{{le}}' }],
        }),
      ],
    },
    flowRow,
    {
      title: 'Load generator',
      panels: [
        graph({
          title: 'Lateness',
          description: 'How late operations began. It is in the response time, and not the fault of the system.',
          unit: 's',
          width: 12,
          queries: [
            { expr: quantile(0.5, 'distributed_load_lag_seconds', HARNESS, []), legend: 'p50' },
            { expr: quantile(0.99, 'distributed_load_lag_seconds', HARNESS, []), legend: 'p99' },
          ],
        }),
        graph({
          title: 'Generators',
          description: 'Cores that each generator uses. Above 0.95 its numbers are not those of the system.',
          unit: 'short',
          width: 12,
          queries: [
            { expr: rate('distributed_generator_cpu_seconds_total', HARNESS, ['generator']), legend: 'generator {{generator}}' },
          ],
        }),
        graph({
          title: 'Spans lost',
          description:
            'Spans a second that a node or a generator could not send. None is good: a run that relies on them is invalid.',
          whyEmpty: 'No generator or node exported spans in this time range.',
          unit: 'ops',
          queries: [
            {
              expr: rate('distributed_trace_spans_total', `${EVERYBODY},result="dropped"`, ['instance']),
              legend: '{{instance}}',
            },
          ],
        }),
        graph({
          title: 'Event loop delay',
          description: 'Of the generators, and of the thread that counts and carries out faults, at the 99th percentile.',
          unit: 's',
          queries: [byThread(current('distributed_event_loop_delay_seconds', HARNESS, 'statistic="p99"'))],
        }),
        graph({
          title: 'Event loop utilisation',
          description: 'Share of time in which each event loop was busy.',
          unit: 'percentunit',
          queries: [byThread(current('distributed_event_loop_utilization_ratio', HARNESS))],
          max: 1,
        }),
      ],
    },
    {
      title: 'Links',
      whyEmpty: NO_LINKS,
      panels: [
        graph({
          title: 'Traffic',
          description:
            'Bytes a second that each direction carried. Through a partition nothing passes. Nodes of docker compose have no links.',
          unit: 'Bps',
          queries: [{ expr: rate('distributed_link_bytes_total', HARNESS, DIRECTION), legend: direction }],
        }).height(10),
        graph({
          title: 'Held',
          description: 'Bytes that wait in a link that is slow, narrow or held. They are delivered when it is free again.',
          unit: 'bytes',
          queries: [{ expr: `sum by (from, to) (${current('distributed_link_held_bytes', HARNESS)})`, legend: direction }],
        }).height(10),
        graph({
          title: 'Connections',
          description: 'Open through each direction, and those that faults cut, reset or refused, a second.',
          unit: 'short',
          queries: [
            { expr: `sum by (from, to) (${current('distributed_link_connections', HARNESS)})`, legend: `${direction} open` },
            { expr: rate('distributed_link_resets_total', HARNESS, []), legend: 'reset' },
            { expr: rate('distributed_link_refused_total', HARNESS, []), legend: 'refused' },
          ],
        }).height(10),
      ],
    },
  ],
});
