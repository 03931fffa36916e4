// Reads the members' work in a period of the load from what the run has recorded anyway, so that the load is not disturbed.

import { type Interval, lengthOf, overlapMs } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import type { MemberResources } from '../../result/parts/members.ts';
import { growthOf, stepsOf } from '../metrics/counter-growth.ts';
import type { MemberSeries } from '../metrics/member-series.ts';
import type { LogReading } from './log-sizes.ts';
import type { CounterNamer } from './own-counters.ts';
import { coversPeriod, MAX_DISTANCE_MS, toWork, trafficBetween, type TrafficReading } from './traffic.ts';
import { addTo, joinMembers, type MemberWork, type Work } from './work.ts';

export interface WorkRecords {
  readonly traffic: readonly TrafficReading[];
  readonly resources: readonly MemberResources[];
  readonly memberSeries: readonly MemberSeries[];
  readonly nameCounters: CounterNamer;
  /** Default: the logs were not watched. */
  readonly logs?: readonly LogReading[];
  /** The bytes to disk so far, which replace those of `resources`. Default: no meter has counted them. */
  readonly disks?: readonly LogReading[];
}

/** The interval between two successful scrapes of a member. */
interface CounterStep extends Interval {
  readonly grown: Map<string, number>;
}

/** Times count from the start of the scenario. A record's interval that reaches beyond a period counts in proportion. */
export class RecordedWork {
  readonly #records: WorkRecords;
  readonly #steps: readonly (readonly CounterStep[])[];

  constructor(records: WorkRecords) {
    this.#records = records;
    this.#steps = records.memberSeries.map((member) => listSteps(member, records.nameCounters));
  }

  during(period: Interval): Work {
    const { traffic, resources, logs = [], disks = [] } = this.#records;
    const sent = toWork(coversPeriod(traffic, period) ? trafficBetween(traffic, period.fromMs, period.toMs) : new Map());
    const used = new Map(resources.map((each) => [each.member, readResources(each, period)]));
    return {
      durationMs: lengthOf(period),
      members: joinMembers(sent.members, used, readGrowth('logBytes', logs, period), readGrowth('diskBytes', disks, period)),
      counters: this.#readCounters(period),
      requestBytes: sent.requestBytes,
    };
  }

  #readCounters(period: Interval): Work['counters'] {
    const totals = new Map<string, number>();
    for (const steps of this.#steps) {
      const within = steps.filter((step) => overlapMs(step, period) > 0);
      // If scrapes have failed around an end of the period, nobody knows on which side of it the counters grew.
      const isVague = (step: Interval): boolean =>
        Math.min(overlapMs(step, period), lengthOf(step) - overlapMs(step, period)) > MAX_DISTANCE_MS ||
        lengthOf(step) > lengthOf(period) + 2 * MAX_DISTANCE_MS;
      if (within.length === 0 || within.some(isVague)) return undefined;
      for (const step of within)
        for (const [name, grown] of step.grown) addTo(totals, name, (grown * overlapMs(step, period)) / lengthOf(step));
    }
    return this.#steps.length === 0 ? undefined : totals;
  }
}

function listSteps(member: MemberSeries, nameCounters: CounterNamer): CounterStep[] {
  const steps = stepsOf(member);
  const all = steps.map(({ fromMs, toMs }) => ({ fromMs: Math.max(0, fromMs), toMs, grown: new Map<string, number>() }));
  for (const series of member.series) {
    const names = nameCounters(series);
    if (names.length === 0) continue;
    const growths = growthOf(series, member, steps);
    for (const [at, { grown }] of all.entries()) for (const name of names) addTo(grown, name, growths[at]?.least ?? NaN);
  }
  return all.filter((step) => lengthOf(step) > 0);
}

/** A recorded value, and the part of its interval that lies in a period. */
export interface PeriodValue extends Interval {
  readonly value: number;
}

/** @param at the ends of all intervals, the first of which begins at 0 */
export function selectPeriod(
  at: readonly number[],
  values: readonly (number | null)[] | undefined,
  period: Interval,
): PeriodValue[] {
  return at.flatMap((endMs, place) => {
    const value = values?.[place];
    const part = { fromMs: Math.max(period.fromMs, at[place - 1] ?? 0), toMs: Math.min(period.toMs, endMs) };
    return typeof value === 'number' && lengthOf(part) > 0 ? { ...part, value } : [];
  });
}

/** Adds up rates over their times. The result is in the rate's unit times milliseconds. */
export function integrate(rates: readonly PeriodValue[]): number {
  return sum(rates, (each) => each.value * lengthOf(each));
}

function readResources({ at, figures }: MemberResources, period: Interval): MemberWork {
  const { cpu, diskWrittenBytes, memoryBytes = [] } = figures;
  const cores = selectPeriod(at, cpu, period);
  const bytesPerSecond = selectPeriod(at, diskWrittenBytes, period);
  const growth = selectGrowth(at, memoryBytes, period);
  return {
    ...(cores.length > 0 && { cpuMs: integrate(cores) }),
    ...(bytesPerSecond.length > 0 && { diskBytes: integrate(bytesPerSecond) / 1_000 }),
    ...(growth.length > 0 && { memoryBytes: integrate(growth) }),
  };
}

function readGrowth(
  figure: 'logBytes' | 'diskBytes',
  readings: readonly LogReading[],
  period: Interval,
): Map<string, MemberWork> {
  const at = readings.map(({ atMs }) => atMs);
  const members = new Map<string, MemberWork>();
  for (const member of readings.at(-1)?.sizes.keys() ?? []) {
    const growth = selectGrowth(
      at,
      readings.map(({ sizes }) => sizes.get(member) ?? null),
      period,
    );
    if (growth.length > 0) members.set(member, { [figure]: integrate(growth) });
  }
  return members;
}

/** Like `selectPeriod`, for the growth of a level in each millisecond. */
function selectGrowth(at: readonly number[], levels: readonly (number | null)[], period: Interval): PeriodValue[] {
  const perMs = at.map((endMs, place) => {
    const before = levels[place - 1];
    const after = levels[place];
    return typeof before === 'number' && typeof after === 'number' ? (after - before) / (endMs - (at[place - 1] ?? 0)) : null;
  });
  return selectPeriod(at, perMs, period);
}
