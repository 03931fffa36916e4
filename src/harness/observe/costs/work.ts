// The work that members have done in some period. Accounts are made of it, whether it was read at once or from the run's records.

import { sum } from '../../../runtime/sum.ts';
import { WORK_FIGURES, type WorkFigure } from '../../result/parts/costs.ts';

/** A figure that could not be read is absent. */
export type MemberWork = Partial<Record<WorkFigure, number>>;

export interface Work {
  readonly durationMs: number;
  readonly members: ReadonlyMap<string, MemberWork>;
  /** The growth of the members' own counters, added up. Undefined unless every member with metrics could be read. */
  readonly counters: ReadonlyMap<string, number> | undefined;
  /** The bytes that each member got from the load and from other services. Empty without a network that counts. */
  readonly requestBytes: ReadonlyMap<string, number>;
}

/** Joins what several sources know about the same members. */
export function joinMembers(...sources: readonly ReadonlyMap<string, MemberWork>[]): Map<string, MemberWork> {
  const joined = new Map<string, MemberWork>();
  for (const source of sources) for (const [member, work] of source) joined.set(member, { ...joined.get(member), ...work });
  return joined;
}

export function addWork(members: readonly MemberWork[]): MemberWork {
  const total: MemberWork = {};
  for (const figure of WORK_FIGURES) {
    const values = members.flatMap((each) => each[figure] ?? []);
    if (values.length > 0) total[figure] = sum(values);
  }
  return total;
}

/** Returns the work of several periods as that of one. Undefined if there are none. */
export function joinPeriods(periods: readonly Work[]): Work | undefined {
  const [first] = periods;
  if (first === undefined) return undefined;
  const durationMs = sum(periods, (each) => each.durationMs);
  // A period that lacks a figure counts as if it had been like the others.
  const extrapolate = (read: (period: Work) => number | undefined): number | undefined => {
    const seen = periods.filter((each) => read(each) !== undefined);
    return seen.length === 0
      ? undefined
      : (durationMs * sum(seen, (each) => read(each) ?? 0)) / sum(seen, (each) => each.durationMs);
  };
  const members = new Map<string, MemberWork>();
  for (const member of new Set(periods.flatMap((each) => [...each.members.keys()]))) {
    const totals = WORK_FIGURES.map((figure) => [figure, extrapolate((each) => each.members.get(member)?.[figure])] as const);
    members.set(member, Object.fromEntries(totals.filter(([, total]) => total !== undefined)));
  }
  const names = new Set(periods.flatMap(({ counters }) => [...(counters?.keys() ?? [])]));
  const counters = new Map([...names].map((name) => [name, extrapolate((each) => each.counters?.get(name)) ?? 0]));
  return { durationMs, members, counters, requestBytes: new Map() };
}

/**
 * Subtracts what the members would have done anyway, such as heartbeats. Memory is left as it is, because its change in an idle
 * moment is the garbage collector's.
 */
export function subtractIdle(work: Work, idle: Work | undefined): Work {
  if (idle === undefined) return work;
  const share = work.durationMs / idle.durationMs;
  const members = new Map<string, MemberWork>();
  for (const [member, own] of work.members) {
    const rest = { ...own };
    for (const figure of WORK_FIGURES) {
      const anyway = idle.members.get(member)?.[figure];
      if (figure !== 'memoryBytes' && anyway !== undefined && rest[figure] !== undefined) rest[figure] -= share * anyway;
    }
    members.set(member, rest);
  }
  const counters = new Map(work.counters);
  for (const [name, anyway] of idle.counters ?? []) {
    const grown = counters.get(name);
    if (grown !== undefined) counters.set(name, grown - share * anyway);
  }
  return { ...work, members, counters: work.counters && counters };
}

export function addTo(totals: Map<string, number>, key: string, value: number): void {
  totals.set(key, (totals.get(key) ?? 0) + value);
}
