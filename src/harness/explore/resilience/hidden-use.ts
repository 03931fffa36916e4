// A cache can hide from a healthy run that an operation uses a dependency. Before the operation is said to suffer from a failure
// that is not its own, the row therefore runs once more with the operation's load alone.

import { spreads } from './detectors/spreads.ts';
import type { RowEvidence } from './evidence.ts';
import { unanswered } from './run-evidence.ts';
import type { JudgedRun } from './judge.ts';
import { failuresAmong, type OperationId } from './operations.ts';
import { membersOf, readingAt, trafficBetween } from './traffic.ts';

/** With fewer new connections for each failed request, the connections may be those of a health check. */
const MIN_CONNECTION_SHARE = 0.25;
const MIN_FAILURES = 5;

/** Returns the operations to which the failure seems to spread, if each is the only one of its load and there are other loads. */
export function findSuspects({ detected, evidence }: JudgedRun): OperationId[] {
  const operations = evidence?.operations ?? [];
  return detected.flatMap(({ detector, operation }) => {
    const others = operations.filter(({ load }) => load !== operation?.load);
    const isAloneInLoad = others.length > 0 && others.length === operations.length - 1;
    return detector === spreads && operation !== undefined && isAloneInLoad ? [operation] : [];
  });
}

/** Whether the operation also failed when it ran alone, and its service connected to the dependency for many of these requests, or met the lock. */
export function showsUse(
  { name }: OperationId,
  { row, fault, operations, traffic, statements, members, timeoutMs, survey }: RowEvidence,
): boolean {
  const during = operations.find((each) => each.name === name)?.during ?? [];
  const failed = new Set([...failuresAmong(during), ...unanswered(during, timeoutMs)]).size;
  const readings = [readingAt(traffic, fault.startMs), readingAt(traffic, fault.endMs + 1_000)] as const;
  const { opened } = trafficBetween(readings, membersOf(row.from, members), membersOf(row.to, members));
  if (failed > 0 && statements.some((each) => each.fault === 'blocked')) return true;
  // In unread traffic, the healthy run cannot show the call that filled a cache.
  return failed >= MIN_FAILURES && (survey.hasUnreadTraffic(row) || opened >= MIN_CONNECTION_SHARE * failed);
}
