// Keeps the largest row id out of tables under the first rules; see rules.ts. It looks only after a
// statement has ended, so it allows some statements that row-ids.ts refuses. Logs depend on exactly
// these answers.

import type { SqlConnection, StatementRun } from './connection.ts';
import { StatementError } from './connection.ts';
import { columnsOf, hasRowIds, LARGEST_ROW_ID, rowIdAlias } from './row-ids.ts';
import { quoteName } from './schema-check.ts';

/** Throws StatementError if the statement left the largest row id. The caller must undo it. */
export function refuseLargestRowId(connection: SqlConnection, { result, facts, lastRowId }: StatementRun): void {
  const isOneKnownRow =
    lastRowId !== undefined && lastRowId !== LARGEST_ROW_ID && result.rowsAffected <= 1 && !facts.firesTriggers;
  const suspects = new Set(isOneKnownRow ? [] : facts.insertsInto);
  for (const [table, updated] of facts.updates)
    if (updated.has('ROWID') || columnsOf(connection, table).some(([name, , pk]) => pk > 0n && updated.has(name)))
      suspects.add(table);
  for (const table of suspects)
    if (hasLargestRowId(connection, table) || isSequenceExhausted(connection, table))
      throw new StatementError(
        'not-deterministic',
        `row id ${LARGEST_ROW_ID} in '${table}' is not allowed: after it SQLite chooses row ids at random, which would differ between replicas`,
      );
}

function hasLargestRowId(connection: SqlConnection, table: string): boolean {
  if (!hasRowIds(connection, table)) return false;
  const columns = columnsOf(connection, table);
  const keys = columns.filter(([, type, pk]) => pk === 1n && type === 'INTEGER').map(([name]) => quoteName(name));
  const names = [rowIdAlias(columns), ...keys].filter((name) => name !== undefined);
  if (names.length === 0) return false;
  const condition = names.map((name) => `${name} = ${LARGEST_ROW_ID}`).join(' OR ');
  return connection.database.prepare(`SELECT 1 FROM ${quoteName(table)} WHERE ${condition}`).get() !== undefined;
}

/** Also true if a trigger has deleted the row again. */
function isSequenceExhausted(connection: SqlConnection, table: string): boolean {
  if (connection.internal("SELECT 1 FROM sqlite_master WHERE name = 'sqlite_sequence'").get() === undefined) return false;
  return connection.internal(`SELECT 1 FROM sqlite_sequence WHERE name = ? AND seq = ${LARGEST_ROW_ID}`).get(table) !== undefined;
}
