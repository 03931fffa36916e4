// Recognises a pool from outside: a fixed number of connections that are all in use while more requests are in flight.

import { type Interval, lengthOf, meanAtOnce, mostAtOnce, overlapWith, quantileOf, totalMs } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Call } from '../calls/call.ts';
import { FULL } from './queues.ts';
import { transactionsOf } from './transactions.ts';

/** Connections that are used more briefly look busy only while the machine or the database is saturated. */
const MIN_USE_MS = 10;

export interface BusyConnections {
  readonly size: number;
  /** The times in which more requests were in flight than the pool has connections. */
  readonly crowded: readonly Interval[];
  /** The time that all requests together spent without a connection then. */
  readonly waitedMs: number;
  /** Share of the connections' busy time in which no statement ran. */
  readonly idleShare: number;
}

/** @param calls those from one service to one dependency */
export function findBusyConnections(calls: readonly Call[], requests: readonly Interval[]): BusyConnections | undefined {
  const single = calls.filter(({ transaction }) => transaction === undefined);
  // A client that pipelines needs no free connection.
  if (single.filter(({ isPipelined }) => isPipelined === true).length > calls.length / 10) return undefined;
  const transactions = transactionsOf(calls);
  const uses = [...single, ...transactions];
  const kinds = [
    ...Map.groupBy(single, ({ name }) => name).values(),
    ...Map.groupBy(transactions, (each) => each.calls[1]?.name).values(),
  ];
  const long = kinds.filter((own: readonly Interval[]) => quantileOf(own.map(lengthOf), 0.05) >= MIN_USE_MS);
  if (sum(long, totalMs) < totalMs(uses) / 2) return undefined;
  // Short calls may come from a second pool, or from a health check with a connection of its own.
  const size = mostAtOnce(long.flat());
  const firstMs = calls[0]?.fromMs ?? 0;
  const crowded = timesAbove(requests, size).map(({ fromMs, toMs }) => ({
    fromMs: Math.min(toMs, Math.max(fromMs, firstMs)),
    toMs,
  }));
  if (meanAtOnce(uses, crowded) < FULL * size) return undefined;
  // Requests that need the pool use it, whereas a worker's connection is busy whatever they do.
  const crowdedMs = overlapWith(crowded);
  const countIn = (all: readonly Interval[]): number => all.filter((each) => crowdedMs(each) > 0).length;
  if (countIn(uses) < countIn(requests) / 2) return undefined;
  const waitedMs = sum(requests, crowdedMs) - size * totalMs(crowded);
  return { size, crowded, waitedMs, idleShare: 1 - totalMs(calls) / totalMs(uses) };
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
