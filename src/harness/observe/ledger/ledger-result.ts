// Sums up a ledger for run.json.

import { sum } from '../../../runtime/sum.ts';
import type { Effect, LedgerEntry, LedgerResult } from '../../result/parts/ledger.ts';
import { isActive, MIN_CALLS } from './activity.ts';
import type { Balance } from './balance.ts';
import type { CallAccount } from './call-account.ts';
import { findGrowingBacklog, findTimeOf, traceExpected } from './job-waits.ts';
import { listPossibleCauses } from './learn-effects.ts';
import type { Ledger } from './ledger.ts';

/** All times are wall times. */
export interface DrainedLoad {
  readonly startMs: number;
  readonly endMs: number;
  /** When the wait after the load ended. */
  readonly closedMs: number;
  readonly hasFaults: boolean;
  /** See the field of `LedgerResult`. Default false. */
  readonly onlyUnderFaults?: boolean;
  /** The workers that may lack writes, and have logged an error. */
  readonly loggedErrors?: readonly string[];
}

const TIMELINE_POINTS = 100;
const MAX_UNSTEADY = 20;

/** Returns undefined for a system without background work. */
export function summariseLedger(ledger: Ledger, all: readonly Balance[], load: DrainedLoad): LedgerResult | undefined {
  const { startMs, endMs, closedMs, loggedErrors = [], onlyUnderFaults = false } = load;
  const balances = all.filter(({ expected }) => expected > 0);
  const effects = all.map(({ effect }) => effect);
  const withoutRatio = onlyUnderFaults ? listUnprovenWrites(ledger, effects, closedMs) : listUnsteadyWrites(ledger, effects);
  const unsteady = withoutRatio
    .toSorted((a, b) => b.calls.total - a.calls.total)
    .slice(0, MAX_UNSTEADY)
    .map(({ call: { from, to }, shownName, calls, attempts, failed }) => ({
      from,
      to,
      name: shownName,
      count: calls.total,
      isActive: isActive(calls, closedMs),
      ...(attempts.total > calls.total && { undone: attempts.total - calls.total }),
      ...(failed > 0 && { failed }),
    }));
  if (balances.length + unsteady.length === 0) return undefined;
  const at = Array.from({ length: TIMELINE_POINTS + 1 }, (_, step) => Math.ceil((step * (closedMs - startMs)) / TIMELINE_POINTS));
  const isDrained = balances.length > 0 && balances.every(({ done, expected }) => done >= expected);
  const lastMs = Math.max(endMs, ...balances.map(({ series, expected }) => findTimeOf(series, expected)));
  return {
    entries: balances.map((each) => createEntry(each, ledger, load, at)),
    unsteady,
    ...(loggedErrors.length > 0 && { loggedErrors: [...loggedErrors] }),
    accepted: ledger.accepted,
    at,
    waitedMs: Math.max(0, closedMs - endMs),
    ...(isDrained && { drainMs: lastMs - endMs }),
    ...(onlyUnderFaults && { onlyUnderFaults }),
  };
}

/** Returns the writes of workers that are none of these effects. A write that has never succeeded is among them. */
export function listUnsteadyWrites(ledger: Ledger, effects: readonly Effect[]): CallAccount[] {
  const { accounts, roles } = ledger;
  const refused = accounts.filter(({ id, write, calls }) => write !== undefined && calls.total === 0 && !roles.timers.has(id));
  return [...ledger.listBackgroundWrites(), ...refused]
    .filter(({ calls, rows, failed }) => Math.max(rows.total, calls.total + failed) >= MIN_CALLS)
    .filter(({ id, call }) => roles.isWorker(call.from) && !effects.some((effect) => effect.id === id));
}

/** Adds the jobs of services that also get requests. A write of theirs that does not stop is taken for a timer's. */
export function listUnprovenWrites(ledger: Ledger, effects: readonly Effect[], nowMs: number): CallAccount[] {
  const ofServing = ledger
    .listBackgroundWrites()
    .filter(({ id, call }) => !ledger.roles.isWorker(call.from) && !effects.some((effect) => effect.id === id))
    .filter(
      (each) => each.rows.total >= MIN_CALLS && !isActive(each.calls, nowMs) && listPossibleCauses(each, ledger).length > 0,
    );
  return [...listUnsteadyWrites(ledger, effects), ...ofServing];
}

function createEntry(
  { series, repeats: _repeats, ...counts }: Balance,
  ledger: Ledger,
  load: DrainedLoad,
  at: readonly number[],
): LedgerEntry {
  const { startMs, closedMs, hasFaults } = load;
  const { causes } = counts.effect;
  const expected = traceExpected(causes, ledger);
  const requests = sum(ledger.routes, ({ id, accepted }) => (causes.some((cause) => cause.id === id) ? accepted.total : 0));
  const isGoingOn = counts.done < counts.expected && isActive(series, closedMs);
  // Jobs that were dropped or merged would look like a growing wait too.
  const isQueued = !hasFaults && (isGoingOn || counts.done >= counts.expected);
  const backlog = isQueued ? findGrowingBacklog(expected, series, Math.min(requests, expected.total)) : undefined;
  return {
    ...counts,
    isActive: isGoingOn,
    ...(series.total > 0 && { firstMs: series.firstMs - startMs, lastMs: series.lastMs - startMs }),
    ...(backlog && { backlog }),
    timeline: { expected: at.map((ms) => expected.totalAt(startMs + ms)), done: at.map((ms) => series.totalAt(startMs + ms)) },
  };
}
