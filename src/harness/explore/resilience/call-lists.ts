// Selects among the calls and statements that the links saw.

import type { LinkStatement } from '../../result/documents/details.ts';
import type { Member } from '../../systems/running-system.ts';
import type { Dependency } from './row-plan.ts';
import { membersOf } from './traffic.ts';

export type Period = readonly [startMs: number, endMs: number];

/** Calls that span less time may all belong to the caller's start. */
const MIN_SPAN_MS = 1_000;

export function callsOn<Call extends Dependency>(
  { from, to }: Dependency,
  calls: readonly Call[],
  members: readonly Member[],
): Call[] {
  const [callers, callees] = [membersOf(from, members), membersOf(to, members)];
  return calls.filter((call) => callers.includes(call.from) && callees.includes(call.to));
}

export function within<Timed extends { readonly startMs: number }>(all: readonly Timed[], [startMs, endMs]: Period): Timed[] {
  return all.filter((each) => each.startMs >= startMs && each.startMs < endMs);
}

/** Whether the calls go on under load, so that a fault of a few seconds meets some. */
export function areRegular(calls: readonly { readonly startMs: number }[]): boolean {
  return (calls.at(-1)?.startMs ?? 0) - (calls[0]?.startMs ?? 0) >= MIN_SPAN_MS;
}

/** Returns the writes that were committed. */
export function writesAmong(statements: readonly LinkStatement[]): LinkStatement[] {
  return statements.filter(({ isCumulative }) => isCumulative !== undefined);
}
