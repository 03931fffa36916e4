// Decides whether a statement has lost the bound on its rows. The texts and the counts of rows show that, also without a plan.

import { readSqlShape, selectConditions, type SqlShape } from '../../links/protocols/sql-shape.ts';
import { isSameName, type StatementPlan } from '../../result/plans/statement-plan.ts';

/** A statement in one route of one commit. The figures are those of a typical request. */
export interface StatementUse {
  readonly name: string;
  readonly plan: StatementPlan | undefined;
  /** The highest LIMIT with which any route has sent the statement. */
  readonly limit?: number | undefined;
  readonly rows: number;
  /** The rows of all statements of the request. */
  readonly routeRows: number;
  readonly responseBytes: number | undefined;
}

export type BoundLoss = 'no limit' | 'unused rows';

/** Chosen so that a test's 30 rows exceed a page of ten. Lower values would fail a route that now loads a few choices at once. */
const MANY_ROWS = { factor: 3, more: 10 };

/**
 * Programs write "all rows" as a number that no table is expected to reach. These were chosen to be far beyond a page, and so that
 * a batch may grow tenfold.
 */
const UNLIMITED = { factor: 100, rows: 10_000 };

/** @param head the same statement as `base`, or the one that has replaced it */
export function findBoundLoss(base: StatementUse, head: StatementUse): BoundLoss | undefined {
  if (hasLostLimit(base, head)) return 'no limit';
  return hasUnusedRows(base, head) ? 'unused rows' : undefined;
}

function hasLostLimit(base: StatementUse, head: StatementUse): boolean {
  const before = readSqlShape(base.name);
  const after = readSqlShape(head.name);
  const isRaised = (head.limit ?? 0) >= Math.max(UNLIMITED.rows, UNLIMITED.factor * (base.limit ?? Infinity));
  if (after.limits >= before.limits && !isRaised) return false;
  // If the condition has changed too, only the rows show that this is still the same list.
  if (after.selection !== before.selection) return base.rows > 1 && head.rows > base.rows && head.routeRows > base.routeRows;
  // A sum has one row, whatever its own LIMIT.
  if (before.isAggregate && after.isAggregate && /limit \?(?: offset \?)?$/.test(before.access)) return false;
  if (head.plan !== undefined) return !findsByUniqueKey(after, head.plan);
  // Without a plan, any equality may be that of a unique key.
  return head.rows > base.rows || !after.conditions.some(({ operator }) => operator === 'equality');
}

/** Whether the statement gives a value for each key of a unique index of its first table. It then needs no LIMIT. */
function findsByUniqueKey(shape: SqlShape, { indexes, reads }: StatementPlan): boolean {
  if (reads.some(({ isWhole }) => isWhole)) return false;
  return indexes.some(({ table, columns, isUnique }) => {
    if (!isUnique || !isSameName(table, shape.tables[0]?.table ?? '')) return false;
    const given = selectConditions(shape, table).filter(
      ({ operator, branch }) => operator === 'equality' && branch === undefined,
    );
    const mentions = (key: string, column: string): boolean => key.split(/[^\w$]+/).some((word) => isSameName(word, column));
    return columns.every((key) => given.some(({ column }) => mentions(key, column)));
  });
}

/** Whether the application now filters, counts or cuts what the database did before. */
function hasUnusedRows(base: StatementUse, head: StatementUse): boolean {
  const before = readSqlShape(base.name);
  const after = readSqlShape(head.name);
  // The same question gets more rows only from other data.
  const hasHigherLimit = (head.limit ?? 0) > (base.limit ?? Infinity);
  if (after.access === before.access && after.isAggregate === before.isAggregate && !hasHigherLimit) return false;
  if (head.rows <= limitUnusedRows(base.rows)) return false;
  // One query in place of several returns more rows than any of them, but the request gets no more.
  if (head.routeRows - base.routeRows < MANY_ROWS.more) return false;
  return areRowsUnused(head.rows - base.rows, base.responseBytes, head.responseBytes);
}

/** Returns the most rows that are not many times those of BASE. */
export function limitUnusedRows(base: number): number {
  return Math.max(MANY_ROWS.factor * base, base + MANY_ROWS.more) - 1;
}

/** A response that showed the further rows would grow by at least a byte for each. */
export function areRowsUnused(addedRows: number, baseBytes: number | undefined, headBytes: number | undefined): boolean {
  return baseBytes !== undefined && headBytes !== undefined && headBytes - baseBytes < addedRows;
}
