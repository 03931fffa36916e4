// Reads the HTTP and gRPC calls that the links saw, and estimates how many of them were retries.

import type { LinkCall } from '../../result/documents/details.ts';
import { callsOn, type Period, within } from './call-lists.ts';
import type { RowEvidence } from './evidence.ts';
import type { Dependency } from './row-plan.ts';
import { membersOf } from './traffic.ts';

export interface CallRate {
  /** Calls for each request, as a multiple of the healthy number. */
  readonly factor: number;
  readonly calls: number;
  readonly requests: number;
  readonly calmCalls: number;
  readonly calmRequests: number;
}

const MIN_COUNT = 5;
/** An operation explains a link's calls if it has about one for each request. Otherwise a cache may be saving calls. */
const MIN_CALLS_PER_REQUEST = 0.8;
/** Requests count as different from one another if at least this share of the healthy ones were. */
const MIN_DISTINCT_SHARE = 0.9;
/** The count of equal calls holds if it reaches this share of the estimate. Otherwise the attempts of a call differ. */
const MIN_COUNTED_SHARE = 0.8;

/** Whether healthy calls differ from one another, so that a call with the digest of an earlier one is a retry. */
export function areDistinct(calls: readonly Pick<LinkCall, 'startMs' | 'digest'>[], { result }: RowEvidence): boolean {
  const calm = within(calls, [0, Math.min(...result.faults.map(({ startMs }) => startMs))]);
  return calm.length >= MIN_COUNT && new Set(calm.map(({ digest }) => digest)).size >= MIN_DISTINCT_SHARE * calm.length;
}

/**
 * Compares the calls for each request in a period with those before the fault. It is not known which requests cause the calls, so
 * each candidate is tried, and the smallest factor is returned. Undefined if there are too few requests.
 * @param mayBeCached whether a cache may save calls while all is well. Then one call for each request is no increase
 */
export function measureCallRate(
  link: Dependency,
  calls: readonly Pick<LinkCall, 'startMs'>[],
  period: Period,
  evidence: RowEvidence,
  mayBeCached = true,
): CallRate | undefined {
  const { operations, linkCalls, members, warmupMs, fault } = evidence;
  const calmPeriod: Period = [warmupMs, fault.startMs];
  const ofUsers = operations.filter(({ whyUnused }) => whyUnused === undefined).map((operation) => operation.calls);
  const callers = membersOf(link.from, members);
  const counts = { calls: within(calls, period).length, calmCalls: within(calls, calmPeriod).length };
  const candidates = [ofUsers.flat(), ...ofUsers, linkCalls.filter(({ to }) => callers.includes(to))]
    .map((all: readonly { readonly startMs: number }[]) => ({
      requests: within(all, period).length,
      calmRequests: within(all, calmPeriod).length,
    }))
    .filter(({ requests, calmRequests }) => Math.min(requests, calmRequests) >= MIN_COUNT);
  const isExplained = candidates.some(({ calmRequests }) => counts.calmCalls >= MIN_CALLS_PER_REQUEST * calmRequests);
  const least = isExplained || (!mayBeCached && counts.calmCalls >= MIN_COUNT) ? 0 : 1;
  return candidates
    .map((each) => ({
      ...counts,
      ...each,
      factor: counts.calls / each.requests / Math.max(least, counts.calmCalls / each.calmRequests),
    }))
    .toSorted((a, b) => a.factor - b.factor)[0];
}

/** Returns the number of calls beyond those that the requests explain. */
export function excessCalls(rate: CallRate | undefined): number {
  return rate === undefined || rate.factor <= 1 ? 0 : Math.round(rate.calls - rate.calls / rate.factor);
}

/** The calls that got one error status from the link. */
export interface ErrorTurn {
  readonly status: number;
  readonly period: Period;
  readonly calls: readonly LinkCall[];
  /** How many of the calls were retries. */
  readonly retries: number;
  /** Whether `retries` comes from the rate of calls, and not from counting equal calls. */
  readonly isEstimate: boolean;
  readonly areDistinct: boolean;
}

/** Returns the turn of each status in the row's first failure. */
export function listErrorTurns(evidence: RowEvidence): ErrorTurn[] {
  const { row, linkCalls, members, survey, again } = evidence;
  const all = callsOn(row, linkCalls, members);
  const answered = within(all, [0, again?.startMs ?? Infinity]).filter(({ fault }) => fault === 'answered');
  const isDistinct = areDistinct(all, evidence);
  // A repeat may also come from a service further up that tries its own call again.
  const hasCallers = survey.dependencies.some(({ to }) => to === row.from);
  return [...Map.groupBy(answered, ({ status = 0 }) => status)].map(([status, calls]) => {
    const period: Period = [calls[0]?.startMs ?? 0, (calls.at(-1)?.startMs ?? 0) + 1];
    const repeats = isDistinct && !hasCallers ? calls.length - new Set(calls.map(({ digest }) => digest)).size : 0;
    const excess = excessCalls(measureCallRate(row, all, period, evidence));
    const isEstimate = repeats < MIN_COUNTED_SHARE * excess;
    const retries = isEstimate ? excess : repeats;
    return {
      status,
      period,
      calls,
      retries: Math.min(retries, calls.length - 1),
      isEstimate,
      areDistinct: isDistinct,
    };
  });
}
