// Recognises a pool from outside: a fixed number of connections that are all in use while more requests are in flight.

import { type Interval, meanAtOnce, mostAtOnce, overlapWith, totalMs } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Call } from '../calls/call.ts';
import { FULL } from './queues.ts';
import { transactionsOf } from './transactions.ts';

export interface BusyConnections {
  readonly size: number;
  /** The times in which more requests were in flight than the pool has connections. */
  readonly crowded: readonly Interval[];
  /** The time that all requests together spent without a connection then. */
  readonly waitedMs: number;
  /** Share of the connections' busy time in which no statement ran. */
  readonly idleShare: number;
}

/**
 * @param calls those from one service to one dependency, for which requests can have waited
 * @param countOpen returns the number of open connections that may belong to the same pool as the given ones
 */
export function findBusyConnections(
  calls: readonly Call[],
  requests: readonly Interval[],
  countOpen: (pool: ReadonlySet<string>) => number,
): BusyConnections | undefined {
  const single = calls.filter(({ transaction }) => transaction === undefined);
  // A client that pipelines needs no free connection.
  if (single.filter(({ isPipelined }) => isPipelined === true).length > calls.length / 10) return undefined;
  const all = [
    ...single,
    ...transactionsOf(calls).map(({ calls: [first, second], ...times }) => ({
      ...times,
      connection: first?.connection ?? '',
      name: second?.name,
    })),
  ];
  // A service may have a second pool, or a health check with a connection of its own. The pool is the one with the most work.
  const [main = []] = [...Map.groupBy(all, ({ name }) => name).values()].toSorted((a, b) => totalMs(b) - totalMs(a));
  const pool = new Set(main.map(({ connection }) => connection));
  const uses = all.filter(({ connection }) => pool.has(connection));
  const size = mostAtOnce(uses);
  const firstMs = calls[0]?.fromMs ?? 0;
  const crowded = timesAbove(requests, size).map(({ fromMs, toMs }) => ({
    fromMs: Math.min(toMs, Math.max(fromMs, firstMs)),
    toMs,
  }));
  if (size === 0 || meanAtOnce(uses, crowded) < FULL * Math.max(size, countOpen(pool))) return undefined;
  // Requests that need the pool use it, whereas a worker's connection is busy whatever they do.
  const crowdedMs = overlapWith(crowded);
  const countIn = (some: readonly Interval[]): number => some.filter((each) => crowdedMs(each) > 0).length;
  if (countIn(uses) < countIn(requests) / 2) return undefined;
  const waitedMs = sum(requests, crowdedMs) - size * totalMs(crowded);
  return { size, crowded, waitedMs, idleShare: 1 - totalMs(calls) / totalMs(all) };
}

/** Returns the times in which more than `limit` of the intervals overlap. */
function timesAbove(intervals: readonly Interval[], limit: number): Interval[] {
  const changes = intervals.flatMap(({ fromMs, toMs }) => [
    { atMs: fromMs, by: 1 },
    { atMs: toMs, by: -1 },
  ]);
  const found: Interval[] = [];
  let [open, fromMs] = [0, 0];
  for (const { atMs, by } of changes.sort((a, b) => a.atMs - b.atMs)) {
    open += by;
    if (by === 1 && open === limit + 1) fromMs = atMs;
    if (by === -1 && open === limit) found.push({ fromMs, toMs: atMs });
  }
  return found;
}
