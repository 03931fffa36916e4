// Maps the runtime and pool metrics of different libraries to one common name each.

import { sum } from '../../../runtime/sum.ts';
import { growthOf, stepsOf } from './counter-growth.ts';
import { type MemberSeries, type Series, valuesOf } from './member-series.ts';
import type { MemberFigure, MemberResources } from '../../result/parts/members.ts';

interface Source {
  readonly name: string;
  /** Text that the labels must have. */
  readonly labels?: string;
  /** Series whose labels match this are left out. */
  readonly except?: RegExp;
  /** Factor that converts a counter of time to seconds. Default 1. */
  readonly toSeconds?: number;
}

const named = (...names: string[]): Source[] => names.map((name) => ({ name }));

/** Gauges whose series are added up. If a member has several of the sources, the first is used. */
const SUMS = {
  heapBytes: [
    ...named('nodejs_heap_size_used_bytes', 'v8js_memory_heap_used_bytes', 'go_memstats_heap_alloc_bytes'),
    ...named('process_runtime_go_mem_heap_alloc_bytes', 'dotnet_total_memory_bytes'),
    { name: 'go_memory_used_bytes', labels: 'type="other"' },
    { name: 'jvm_memory_used_bytes', labels: '="heap"' },
    { name: 'jvm_memory_bytes_used', labels: '="heap"' },
    // Micrometer and OpenTelemetry's library for .NET 8 spell their unit 'bytes', which adds no suffix to the name.
    { name: 'jvm_memory_used', labels: '="heap"' },
    ...named('process_runtime_dotnet_gc_objects_size', 'process_runtime_dotnet_gc_objects_size_bytes'),
    ...named('dotnet_gc_last_collection_heap_size_bytes'),
  ],
  poolUsed: [
    { name: 'db_client_connection_count', labels: 'state="used"' },
    { name: 'db_client_connections_usage', labels: 'state="used"' },
    { name: 'db_sql_connection_open', labels: 'status="inuse"' },
    ...named('hikaricp_connections_active', 'go_sql_in_use_connections'),
  ],
  poolLimit: named(
    'db_client_connection_max',
    'db_client_connections_max',
    'hikaricp_connections_max',
    'go_sql_max_open_connections',
    'db_sql_connection_max_open',
  ),
  poolWaiting: named(
    'db_client_connection_pending_requests',
    'db_client_connections_pending_requests',
    'hikaricp_connections_pending',
  ),
} as const satisfies Partial<Record<MemberFigure, readonly Source[]>>;

const LOOP_DELAYS = [
  { name: 'distributed_event_loop_delay_seconds', labels: 'statistic="p99"' },
  ...named('nodejs_eventloop_lag_p99_seconds', 'nodejs_eventloop_delay_p99_seconds'),
];

/** Names of the histograms and summaries of garbage collection time, in seconds. */
const COLLECTIONS = [
  'nodejs_gc_duration_seconds',
  'v8js_gc_duration_seconds',
  'go_gc_duration_seconds',
  'go_memory_gc_pause_duration_seconds',
  'jvm_gc_pause_seconds',
  'jvm_gc_duration_seconds',
  'jvm_gc_collection_seconds',
];
/**
 * Matches the JVM's collectors that report whole cycles. A cycle runs beside the program, and stops nothing. Before Java 17, 'ZGC'
 * stands for the cycles. 'G1 Concurrent GC' reports the pauses within a cycle, so it counts.
 */
const CYCLES = /="(ZGC|(ZGC|Shenandoah|GPGC)[^"]* Cycles|ConcurrentMarkSweep)"/;
const GC_TIMES: readonly Source[] = [
  ...COLLECTIONS.map((name) => ({ name: `${name}_sum`, except: CYCLES })),
  // Micrometer's OTLP registry reports milliseconds.
  { name: 'jvm_gc_pause_sum', toSeconds: 1e-3 },
  { name: 'jvm_gc_pause_milliseconds_sum', toSeconds: 1e-3 },
  { name: 'dotnet_gc_pause_time_seconds_total' },
  { name: 'process_runtime_dotnet_gc_duration_nanoseconds_total', toSeconds: 1e-9 },
  { name: 'process_runtime_go_gc_pause_total_ns_nanoseconds_total', toSeconds: 1e-9 },
];
const GC_COUNTS: readonly Source[] = [
  ...COLLECTIONS.map((name) => ({ name: `${name}_count`, except: CYCLES })),
  ...named('jvm_gc_pause_count', 'jvm_gc_pause_milliseconds_count', 'dotnet_gc_collections_total'),
  ...named('process_runtime_dotnet_gc_collections_count_total', 'process_runtime_go_gc_count_total'),
];

/** CPU time of Go's collector and of the program's own code, from OpenTelemetry or from Prometheus's client. */
const GC_CPU = [
  { name: 'go_cpu_time_seconds_total', labels: 'go_cpu_state="gc"' },
  ...named('go_cpu_classes_gc_total_cpu_seconds_total'),
];
const OTHER_CPU = [
  { name: 'go_cpu_time_seconds_total', labels: 'go_cpu_state="user"' },
  ...named('go_cpu_classes_user_cpu_seconds_total'),
];

/** Names of the series that `runtimeFigures` needs. */
export const RUNTIME_SERIES: ReadonlySet<string> = new Set(
  [...Object.values(SUMS).flat(), ...LOOP_DELAYS, ...GC_TIMES, ...GC_COUNTS, ...GC_CPU, ...OTHER_CPU].map(({ name }) => name),
);

type Values = (number | null)[];

/** A value older than this is no longer used as the current value. */
const STALE_MS = 2_500;

/**
 * Returns a member's heap, pool, garbage collection and event loop figures for each interval.
 * @param at ends of the intervals, in milliseconds from the start of the scenario
 */
export function runtimeFigures(member: MemberSeries, at: readonly number[]): Partial<Record<MemberFigure, Values>> {
  const figures: Partial<Record<MemberFigure, Values>> = {};
  const set = (figure: MemberFigure, values: Values): void => {
    if (values.some((value) => value !== null)) figures[figure] = values;
  };
  const moments = nearestScrapes(member, at);
  const level = (sources: readonly Source[], join: (values: number[]) => number): Values => {
    const all = seriesOf(member, sources).found.map((series) => valuesOf(series, member));
    return moments.map((moment) => {
      const values = all.map((each) => each[moment]).filter((value): value is number => Number.isFinite(value));
      return values.length === 0 ? null : join(values);
    });
  };
  for (const [figure, sources] of Object.entries(SUMS)) set(figure as MemberFigure, level(sources, sum));
  set(
    'eventLoopDelayMs',
    level(LOOP_DELAYS, (values) => Math.max(...values) * 1_000),
  );
  const [seconds, counts] = [ratesOf(member, GC_TIMES, at), ratesOf(member, GC_COUNTS, at)];
  set(
    'gcMsPerSecond',
    seconds.map((value) => (value === null ? null : value * 1_000)),
  );
  set(
    'gcPauseMs',
    seconds.map((value, place) => (value !== null && counts[place] ? (value * 1_000) / counts[place] : null)),
  );
  const [collecting, working] = [ratesOf(member, GC_CPU, at), ratesOf(member, OTHER_CPU, at)];
  // Go updates these counters only when a collection ends, so an interval without growth is unknown, unless none has grown.
  const shares = collecting.map((value, place) => (value !== null && working[place] ? value / (value + working[place]) : null));
  set('gcCpuShare', collecting.some(Boolean) ? shares : collecting);
  return figures;
}

/** The names of languages in OpenTelemetry, by the word that the metrics of their runtimes have. */
const LANGUAGES: Readonly<Record<string, MemberResources['language']>> = {
  nodejs: 'nodejs',
  v8js: 'nodejs',
  go: 'go',
  jvm: 'java',
  dotnet: 'dotnet',
};

/** Returns the language of the runtime that reports the member's heap. */
export function findHeapLanguage(member: MemberSeries): MemberResources['language'] {
  const words = seriesOf(member, SUMS.heapBytes).found[0]?.name.split('_') ?? [];
  return words.map((word) => LANGUAGES[word]).find((language) => language !== undefined);
}

function seriesOf({ series }: MemberSeries, sources: readonly Source[]): { found: Series[]; toSeconds: number } {
  for (const { name, labels = '', except, toSeconds = 1 } of sources) {
    const found = series.filter(
      (each) => each.name === name && each.labels.includes(labels) && except?.test(each.labels) !== true,
    );
    if (found.length > 0) return { found, toSeconds };
  }
  return { found: [], toSeconds: 1 };
}

/** Returns the index of the nearest scrape for each time, or -1. */
function nearestScrapes({ scrapes }: MemberSeries, at: readonly number[]): number[] {
  let moment = 0;
  return at.map((ms) => {
    const distance = (place: number) => Math.abs((scrapes[place]?.atMs ?? Infinity) - ms);
    while (moment + 1 < scrapes.length && distance(moment + 1) <= distance(moment)) moment++;
    return distance(moment) <= STALE_MS ? moment : -1;
  });
}

/** Returns the growth per second in each interval. The growth between two scrapes is spread evenly over that time. */
function ratesOf(member: MemberSeries, sources: readonly Source[], at: readonly number[]): Values {
  const steps = stepsOf(member);
  const { found, toSeconds } = seriesOf(member, sources);
  const all = found.map((series) => growthOf(series, member, steps));
  let first = 1;
  return at.map((toMs, place) => {
    if (all.length === 0) return null;
    const fromMs = at[place - 1] ?? 0;
    while ((steps[first]?.toMs ?? Infinity) <= fromMs) first++;
    let [grown, seenMs] = [0, 0];
    for (let each = first, step = steps[each]; step !== undefined && step.fromMs < toMs; step = steps[++each]) {
      const sharedMs = Math.min(toMs, step.toMs) - Math.max(fromMs, step.fromMs);
      if (step.restart !== undefined || sharedMs <= 0) continue;
      grown += (sum(all.map((growth) => growth[each]?.least ?? 0)) * sharedMs) / (step.toMs - step.fromMs);
      seenMs += sharedMs;
    }
    return seenMs < (toMs - fromMs) / 2 || seenMs === 0 ? null : (grown * toSeconds * 1_000) / seenMs;
  });
}
