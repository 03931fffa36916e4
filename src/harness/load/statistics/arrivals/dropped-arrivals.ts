// Judges arrivals that were never sent, because all virtual users of their load were waiting. These arrivals would have waited
// longest, so without their times a slow system looks faster than it is.

import { formatDuration } from '../../../../runtime/duration.ts';
import { sum } from '../../../../runtime/sum.ts';
import { executorOf } from '../../../workloads/executors/registry.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { Phase } from '../../../result/schema.ts';
import { isFlow, type ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { ArrivalCounts } from './arrival-counts.ts';
import type { Dropped, Measured } from '../ended.ts';
import { theLoad } from '../../../result/shown-names.ts';

/** The recorded data that these checks need. Implemented by Recorder. */
export interface ArrivalRecord {
  readonly arrivals: ArrivalCounts;
  measured(): readonly Measured[];
  droppedByPhase(): readonly Dropped[];
}

/**
 * Returns why the run is invalid: dropped arrivals that no threshold judges. Drops in the warm-up do not count, because the
 * warm-up's times are not used.
 */
export function droppedProblems(scenario: ValidScenario, record: ArrivalRecord): string[] {
  return Object.entries(scenario.loads).flatMap(([name, load]) => {
    const { users, ratePerSecond } = executorOf(load).demand(load);
    const of = record.droppedByPhase().filter((each) => each.load === name);
    if (ratePerSecond === undefined || of.every(({ phase }) => phase === 'warmup' || isJudged(scenario, name, phase))) return [];
    const dropped = sum(of, ({ count }) => count);
    const sent = sum(record.measured(), (cell) => (cell.load === name ? cell.count : 0));
    // A function has no timeout.
    const { timeoutMs: ownMs } = load.workload as { readonly timeoutMs?: number | undefined };
    const timeoutMs = isFlow(load.workload) ? Number.POSITIVE_INFINITY : (ownMs ?? scenario.operationTimeoutMs);
    const enough = enoughUsers(name, users, timeoutMs, record);
    return [
      `${dropped} of ${sent + dropped} scheduled iterations of ${theLoad(name, scenario)} were never sent, because all ${users} virtual users were waiting: true response times are longer. ${enough} would have been enough (maxVUs, or --vus on the command line); a threshold on dropped_iterations allows drops`,
    ];
  });
}

interface Shortfall {
  readonly name: string;
  readonly made: number;
  readonly wanted: number;
  readonly durationMs: number;
}

/** Returns the loads that have made fewer iterations than they must. */
export function findShortfalls(scenario: ValidScenario, record: Pick<ArrivalRecord, 'measured'>): Shortfall[] {
  return Object.entries(scenario.loads).flatMap(([name, load]) => {
    const executor = executorOf(load);
    const wanted = executor.mustComplete === true ? executor.iterations?.(load) : undefined;
    const made = sum(record.measured(), (cell) => (cell.load === name ? cell.count : 0));
    return wanted === undefined || made >= wanted ? [] : { name, made, wanted, durationMs: load.durationMs };
  });
}

/**
 * Returns why the run is invalid: iterations that did not complete in time, unless a threshold counts operations. Call it only
 * for runs that were not stopped early.
 */
export function unfinishedProblems(scenario: ValidScenario, record: Pick<ArrivalRecord, 'measured'>): string[] {
  return findShortfalls(scenario, record).flatMap(({ name, made, wanted, durationMs }) => {
    const isCounted = scenario.thresholds.some(
      ({ selector: { name: metric, tags }, expression: { aggregation } }) =>
        metric === 'operations' &&
        aggregation.kind === 'count' &&
        (tags.load ?? name) === name &&
        (tags.outcome ?? 'ok') === 'ok',
    );
    if (isCounted || hasThresholdOn(scenario.script, 'dropped_iterations')) return [];
    const metric = scenario.script ? 'dropped_iterations' : `the count of operations{load:${name}}`;
    const advice = `; a threshold on ${metric} allows fewer`;
    return [
      `${made} of ${wanted} iterations of ${theLoad(name, scenario)} were made before its maxDuration of ${formatDuration(durationMs)} was over: give it more time (--duration) or more virtual users${advice}`,
    ];
  });
}

/**
 * Whether a threshold or a saturation test judges the drops of this load and phase. A threshold on any phase except the warm-up
 * also covers the drops in all other phases except the baseline.
 */
function isJudged({ thresholds, saturation, script }: ValidScenario, load: string, phase: Phase): boolean {
  const covers = (judged: Phase = phase) => judged === phase || (judged !== 'warmup' && phase !== 'baseline');
  return (
    saturation?.load === load ||
    hasThresholdOn(script, 'dropped_iterations') ||
    thresholds.some(
      ({ selector: { name, tags } }) => name === 'dropped_iterations' && (tags.load ?? load) === load && covers(tags.phase),
    )
  );
}

function hasThresholdOn(script: ValidScenario['script'], metric: string): boolean {
  return script?.thresholds.some(({ series }) => series.metric === metric) === true;
}

/** If the median response time is more than this many times the shortest one, operations are assumed to wait in a queue. */
const QUEUEING = 2;

/**
 * Estimates how many virtual users would have avoided all drops. If concurrency does not slow the system, the load needs a user
 * for each arrival within one response time (Little's law). If operations queue, each dropped arrival would have waited too, at
 * most until its deadline.
 */
export function enoughUsers(
  load: string,
  users: number,
  timeoutMs: number,
  record: Pick<ArrivalRecord, 'arrivals' | 'measured'>,
): number {
  const { arrivals } = record;
  const all = new LatencyHistogram();
  for (const cell of record.measured()) if (cell.load === load) all.merge(cell.responseTime);
  const within = (us: number) => Math.ceil((arrivals.most(load) * us) / 1e6) + 1;
  const queueing = Math.min(users + arrivals.longestQueue(load), Math.max(users + 1, within(timeoutMs * 1_000)));
  const quick = within(all.percentile(99) ?? all.max);
  const isQueueing = (all.percentile(50) ?? all.max) > all.min * QUEUEING;
  return isQueueing || quick <= users ? queueing : Math.min(quick, queueing);
}
