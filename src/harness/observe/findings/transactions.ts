// Groups calls into transactions, and finds the transaction behind which a statement has waited.

import { known } from '../../../runtime/assert.ts';
import { extentOf, firstAfter, lengthOf, mostAtOnce, overlapWith, totalMs, type Interval } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Call } from '../calls/call.ts';

export interface Transaction extends Interval {
  readonly calls: readonly Call[];
}

/** The time between two statements of a transaction. */
export interface IdleTime extends Interval {
  readonly after: Call;
}

/** The time from a statement that has taken a lock until its transaction is told to end. */
export interface Hold extends Interval {
  readonly lockedBy: Call;
  readonly transaction: Transaction;
}

/** Matches statements that lock rows. The end of a long SELECT is cut off, and may have asked for a lock. */
const LOCKS_ROWS = /\b(UPDATE|DELETE|INSERT|MERGE|REPLACE|SHARE)\b|advisory_xact_lock|…$/i;
/** Matches statements for which readers wait too. */
const LOCKS_TABLE = /^(LOCK|ALTER|TRUNCATE|DROP|REINDEX|CLUSTER|REFRESH)\b/i;
const TABLE = /\b(?:FROM|JOIN|INTO|UPDATE|LOCK|TRUNCATE|TABLES?|VIEW) (?:TABLES? |ONLY )*([\w."`$]+)|(advisory_xact_lock)/gi;
/** A statement that has waited for a lock ends at most this long after the transaction that held it. */
const WAKE_UP_MS = 10;

/** @param calls sorted by start */
export function transactionsOf(calls: readonly Call[]): Transaction[] {
  const inside = calls.filter(({ transaction }) => transaction !== undefined);
  return [...Map.groupBy(inside, ({ connection, transaction }) => `${connection}\n${transaction}`).values()].map((own) => {
    const { fromMs, toMs } = extentOf(own);
    return { fromMs, toMs, calls: own };
  });
}

export function idleTimesOf({ calls }: Transaction): IdleTime[] {
  return calls.slice(0, -1).map((after, at) => ({ after, fromMs: after.toMs, toMs: calls[at + 1]?.fromMs ?? after.toMs }));
}

/**
 * Returns the holds behind which these executions of one statement have waited: another connection held a lock on the same table
 * meanwhile, and the statement ended when that transaction did. Empty if chance could explain that.
 */
export function findHolds(waits: readonly Call[], all: readonly Call[]): Hold[] {
  const { name, to } = known(waits[0], 'a statement has waited');
  const tables = tablesOf(name);
  const ofDatabase = all.filter((call) => call.to === to);
  const blocking = new Set(
    [...new Set(ofDatabase.map((call) => call.name))].filter(
      (other) =>
        (LOCKS_TABLE.test(other) || (LOCKS_ROWS.test(other) && LOCKS_ROWS.test(name))) &&
        [...tablesOf(other)].some((table) => tables.has(table)),
    ),
  );
  const holds = transactionsOf(ofDatabase)
    .flatMap((transaction): Hold[] => {
      const lockedBy = transaction.calls.find((call) => blocking.has(call.name));
      return lockedBy ? [{ lockedBy, transaction, fromMs: lockedBy.toMs, toMs: transaction.calls.at(-1)?.fromMs ?? 0 }] : [];
    })
    .filter((hold) => lengthOf(hold) > 0)
    .sort((a, b) => a.toMs - b.toMs);
  const ends = holds.map(({ toMs }) => toMs);
  const heldMs = overlapWith(holds.map(({ fromMs, transaction }) => ({ fromMs, toMs: transaction.toMs })));
  const explained = waits.flatMap((wait) => {
    const hold = holds[firstAfter(ends, wait.toMs) - 1];
    if (hold === undefined || hold.lockedBy.connection === wait.connection) return [];
    return wait.toMs <= hold.transaction.toMs + WAKE_UP_MS && heldMs(wait) >= 0.6 * lengthOf(wait) ? [{ wait, hold }] : [];
  });
  const share = sum(explained, ({ wait }) => lengthOf(wait)) / totalMs(waits);
  // Where transactions on different rows end all the time, any slow statement ends right after one of them.
  const wakingMs = overlapWith(holds.map(({ toMs, transaction }) => ({ fromMs: toMs, toMs: transaction.toMs + WAKE_UP_MS })));
  const isChance = mostAtOnce(holds) > 1 && sum(waits, wakingMs) / totalMs(waits) > share / 2;
  return explained.length >= 3 && share >= 0.6 && !isChance ? explained.map(({ hold }) => hold) : [];
}

function tablesOf(statement: string): Set<string> {
  const names = [...statement.matchAll(TABLE)].map(([, table, advisory = '']) => table ?? advisory);
  return new Set(names.map((name) => name.replace(/^.*\./, '').replaceAll(/["`]/g, '').toLowerCase()));
}
