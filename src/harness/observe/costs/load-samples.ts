// Takes the samples of the load and of each fault from the records of a run.

import { type Interval, lengthOf, overlapMs } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import type { PlannedFault } from '../../faults/scheduling/schedule.ts';
import { UNAVAILABLE_GAP_MS } from '../../load/statistics/faults/availability.ts';
import type { FigureSource } from '../../load/statistics/faults/fault-figures.ts';
import type { FaultFigure } from '../../result/parts/costs.ts';
import type { FaultWindow, ScenarioResult } from '../../result/schema.ts';
import type { Member } from '../../systems/running-system.ts';
import type { CostSample } from './accounts.ts';
import { type CatchUp, measureCatchUp } from './catch-up.ts';
import { findEntry, listPeers } from './cluster.ts';
import { findLeaderAt, nameFault } from './fault-names.ts';
import type { OperationTimes } from './operation-times.ts';
import type { RecordedWork } from './recorded-work.ts';
import { coversPeriod, type TrafficReading } from './traffic.ts';
import { subtractIdle, type Work } from './work.ts';

export interface LoadRecords {
  readonly result: Pick<ScenarioResult, 'timeline' | 'phases' | 'faults' | 'roles' | 'durationMs'>;
  readonly recorded: RecordedWork;
  readonly recorder: Pick<FigureSource, 'availability' | 'writes' | 'hasWrites'>;
  readonly traffic: readonly TrafficReading[];
  readonly replicas: readonly Member[];
  readonly planned: readonly PlannedFault[];
  readonly idle: Work | undefined;
  readonly times: Pick<OperationTimes, 'meanDuring'>;
  /** The instants at which a run for costs has ended a recovery, and turned to the next fault. */
  readonly recoveredMs: readonly number[];
}

export const UNDER_LOAD = 'under load';

const SECOND_MS = 1_000;
const MAX_LOAD_SAMPLES = 10;
const OUTAGE_FIGURES = ['unavailableMs', 'longestGapMs'] as const;

/** Returns the time from the end of the warm-up to the first fault. */
export function findCalmPeriod({ phases, faults, durationMs }: LoadRecords['result']): Interval {
  const fromMs = phases.find(({ phase }) => phase === 'warmup')?.endMs ?? 0;
  return { fromMs, toMs: Math.min(durationMs, ...faults.map(({ startMs }) => startMs)) };
}

/** Cuts the calm period into whole seconds of the timeline. A period without a whole second is one sample. */
export function sampleLoad(records: LoadRecords): CostSample[] {
  const { result, recorded, idle, times } = records;
  const calm = findCalmPeriod(result);
  const first = Math.ceil(calm.fromMs / SECOND_MS);
  const seconds = Math.floor(calm.toMs / SECOND_MS) - first;
  const each = Math.ceil(seconds / MAX_LOAD_SAMPLES);
  const periods = Array.from({ length: seconds > 0 ? Math.floor(seconds / each) : 0 }, (_, at) => ({
    fromMs: SECOND_MS * (first + at * each),
    toMs: SECOND_MS * (first + (at + 1) * each),
  }));
  if (periods.length === 0 && lengthOf(calm) > 0) periods.push(calm);
  const through = findEntryDuring(calm, records);
  return periods.flatMap((period): CostSample[] => {
    const operations = countSuccesses(result, period);
    const work = subtractIdle(recorded.during(period), idle);
    const loadedMs = times.meanDuring(period);
    const totals = loadedMs === undefined ? {} : { loadedMs };
    return operations === 0 ? [] : [{ kind: 'load', name: UNDER_LOAD, through, work, operations, totals }];
  });
}

/** A fault without an observed effect, or one that the end of the run has cut short, gives no sample. */
export function sampleFaults(records: LoadRecords): CostSample[] {
  const usable = records.result.faults.filter(({ proof }) => proof.proven && proof.cutShort !== true);
  return usable.map((fault) => sampleFault(fault, records));
}

function sampleFault(fault: FaultWindow, records: LoadRecords): CostSample {
  const { result, recorded, recorder, replicas, planned, idle } = records;
  const { kind, target, nodes, startMs, endMs } = fault;
  const ids = replicas.map(({ id }) => id);
  const withRoles = replicas.filter(({ hasRoles }) => hasRoles).map(({ id }) => id);
  // The next fault ends the recovery, so that its effects do not count twice.
  const laterStarts = [...result.faults.map((each) => each.startMs), ...records.recoveredMs].filter(
    (ms) => ms >= endMs && ms > startMs,
  );
  const windowEndMs = Math.min(fault.windowEndMs ?? endMs, ...laterStarts);
  const window = { fromMs: startMs, toMs: windowEndMs };
  const elected = result.roles.filter(({ role, atMs }) => role === 'leader' && atMs >= startMs && atMs <= windowEndMs);
  const outage = measureOutage(recorder, window);
  const catchUp = findCatchUp(fault, windowEndMs, records);
  return {
    kind: 'fault',
    name: nameFault(fault, planned, withRoles, findLeaderAt(result.roles, ids, startMs)),
    fault: { kind, target },
    through: findEntryDuring({ fromMs: Math.max(0, startMs - SECOND_MS), toMs: startMs }, records, nodes),
    work: subtractIdle(recorded.during(window), idle),
    operations: countSuccesses(result, window),
    missedOperations: countSuccesses(result, { fromMs: startMs, toMs: endMs }),
    totals: {
      ...outage.totals,
      ...measureResponseTime(result, { fromMs: startMs, toMs: endMs }),
      ...(result.roles.some(({ role }) => role === 'leader') && { elections: elected.length }),
      ...(catchUp && { catchUpBytes: catchUp.catchUpBytes, catchUpMs: catchUp.catchUpMs }),
    },
    cutOff: catchUp?.isCutOff ? [...outage.cutOff, 'catchUpBytes', 'catchUpMs'] : outage.cutOff,
  };
}

type FaultTimes = Pick<FaultWindow, 'nodes' | 'startMs' | 'endMs'>;
type RecoveryRecords = Pick<LoadRecords, 'recorded' | 'recorder' | 'traffic' | 'replicas'>;

/** Whether a window that ends at `untilMs` cuts off none of a fault's figures. */
export function hasRecovered(fault: FaultTimes, untilMs: number, records: RecoveryRecords): boolean {
  if (measureOutage(records.recorder, { fromMs: fault.startMs, toMs: untilMs }).cutOff.length > 0) return false;
  return findCatchUp(fault, untilMs, records)?.isCutOff !== true;
}

function findCatchUp(
  { nodes, startMs, endMs }: FaultTimes,
  windowEndMs: number,
  { recorded, traffic, replicas }: RecoveryRecords,
): CatchUp | undefined {
  if (!coversPeriod(traffic, { fromMs: startMs, toMs: windowEndMs })) return undefined;
  const countWritten = (member: string, period: Interval): number | undefined =>
    recorded.during(period).members.get(member)?.diskBytes;
  return measureCatchUp(traffic, { targets: nodes, startMs, endMs, windowEndMs, countWritten }, listPeers(replicas));
}

/** Returns the times without service, and names those that were still growing at the end of the window. */
export function measureOutage(
  { availability, writes, hasWrites }: LoadRecords['recorder'],
  { fromMs, toMs }: Interval,
): { totals: Record<(typeof OUTAGE_FIGURES)[number], number>; cutOff: FaultFigure[] } {
  const measureUntil = (untilMs: number) => ({
    unavailableMs: availability.unavailable(fromMs, untilMs, UNAVAILABLE_GAP_MS),
    longestGapMs: Math.max(
      availability.longestOutage(fromMs, untilMs, UNAVAILABLE_GAP_MS),
      hasWrites ? writes.longestGap(fromMs, untilMs) : 0,
    ),
  });
  const totals = measureUntil(toMs);
  const justBefore = measureUntil(toMs - 1);
  const cutOff = OUTAGE_FIGURES.filter((each) => totals[each] > Math.max(UNAVAILABLE_GAP_MS, justBefore[each]));
  return { totals, cutOff };
}

/**
 * A leader that waits for a dead follower answers every request, but late. An election or a busy machine slows only some seconds, so
 * the best one counts.
 */
export function measureResponseTime({ timeline }: Pick<ScenarioResult, 'timeline'>, fault: Interval): { responseMs?: number } {
  const seconds = timeline.filter(({ atMs }) => atMs >= fault.fromMs && atMs + SECOND_MS <= fault.toMs);
  const medians = seconds.flatMap(({ p50 }) => p50 ?? []);
  return medians.length === 0 ? {} : { responseMs: Math.min(...medians) };
}

function findEntryDuring(period: Interval, { result, recorded, replicas }: LoadRecords, targets?: readonly string[]) {
  const ids = replicas.map(({ id }) => id);
  return findEntry(recorded.during(period), replicas, findLeaderAt(result.roles, ids, period.toMs), targets);
}

function countSuccesses({ timeline, durationMs }: LoadRecords['result'], period: Interval): number {
  const shareOf = (fromMs: number): number => {
    const second = { fromMs, toMs: Math.min(durationMs, fromMs + SECOND_MS) };
    return lengthOf(second) > 0 ? Math.max(0, overlapMs(second, period)) / lengthOf(second) : 0;
  };
  return Math.round(sum(timeline, ({ atMs, ok }) => ok * shareOf(atMs)));
}
