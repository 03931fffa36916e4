// Keeps the row id 2^63 - 1 out of every table. While a table has it, SQLite chooses further ids at
// random (sqlite.org/autoinc.html), which differ between replicas. With AUTOINCREMENT it reports a
// full disk and undoes the whole transaction. The row may be deleted before its statement ends, so
// a trigger checks each row as it arrives.

import type { PreparedStatement, SqlConnection, StatementRun } from './connection.ts';
import { StatementError } from './connection.ts';
import { INTERNAL_PREFIX } from './policy.ts';
import { quoteName } from './schema-check.ts';

export const LARGEST_ROW_ID = 2n ** 63n - 1n;
const MESSAGE = `row id ${LARGEST_ROW_ID} is not allowed: after it SQLite chooses row ids at random, which would differ between replicas`;

interface Guard {
  insert: boolean;
  update: boolean;
}

/**
 * Adds triggers to a table with the first statement that needs them. They are temporary, so they
 * leave the user's schema alone. They change no plan, because SQLite ignores the one for updates
 * unless the id itself is updated.
 */
export class RowIdGuard {
  readonly #connection: SqlConnection;
  readonly #tables = new Map<string, Guard>();

  constructor(connection: SqlConnection) {
    this.#connection = connection;
  }

  /**
   * Call before a statement runs. Makes it fail if it uses the largest row id even for a moment.
   */
  protect({ facts, columns }: PreparedStatement): void {
    for (const table of facts.updates.keys()) this.#protect(table, 'update');
    // `check` can look at a single row that is not returned. This usual case needs no trigger.
    if (facts.selects || facts.firesTriggers || columns > 0)
      for (const table of facts.insertsInto) this.#protect(table, 'insert');
  }

  /** Call after a statement. Throws StatementError for the largest id. The caller must undo it. */
  check({ facts, lastRowId }: StatementRun): void {
    if (lastRowId !== LARGEST_ROW_ID) return;
    // SQLite repeats the id of the last insert, which may have been undone.
    for (const table of facts.insertsInto) {
      const id = this.#idOf(table);
      const find = id && `SELECT 1 FROM ${quoteName(table)} WHERE ${id.name} = ${LARGEST_ROW_ID}`;
      if (find !== undefined && this.#connection.database.prepare(find).get() !== undefined)
        throw new StatementError('not-deterministic', MESSAGE);
    }
  }

  /** Call after a rollback, which may have removed triggers. */
  forget(): void {
    this.#tables.clear();
  }

  /** Removes the triggers. Call before a change of the schema, which must not depend on them. */
  withdraw(): void {
    this.forget();
    const triggers = this.#connection.internal('SELECT name FROM sqlite_temp_master').all() as unknown as [string][];
    for (const [name] of triggers) this.#connection.database.exec(`DROP TRIGGER temp.${quoteName(name)}`);
  }

  /** Gives an error that our triggers raised its right code, 'not-deterministic'. */
  explain(error: unknown): unknown {
    return error instanceof StatementError && error.message === MESSAGE
      ? new StatementError('not-deterministic', MESSAGE)
      : error;
  }

  #protect(table: string, event: 'insert' | 'update'): void {
    let guard = this.#tables.get(table);
    if (guard === undefined) this.#tables.set(table, (guard = { insert: false, update: false }));
    if (guard[event]) return;
    guard[event] = true;
    const id = this.#idOf(table);
    if (id === undefined || (event === 'update' && id.key === undefined)) return;
    const name = `temp.${quoteName(`${INTERNAL_PREFIX}${event}_${table}`)}`;
    const when = event === 'insert' ? 'INSERT' : `UPDATE OF ${id.key}`;
    this.#connection.database.exec(`
      DROP TRIGGER IF EXISTS ${name};
      CREATE TEMP TRIGGER ${name.slice('temp.'.length)} AFTER ${when} ON main.${quoteName(table)} WHEN new.${id.name} = ${LARGEST_ROW_ID}
      BEGIN SELECT RAISE(ABORT, '${MESSAGE}'); END`);
  }

  /**
   * SQL names of row id and INTEGER PRIMARY KEY. Undefined for views and ids that nobody can
   * choose.
   */
  #idOf(table: string): { readonly name: string; readonly key: string | undefined } | undefined {
    if (!hasRowIds(this.#connection, table)) return undefined;
    const columns = columnsOf(this.#connection, table);
    const keys = columns.filter(([, , pk]) => pk > 0n);
    const [key] = keys.length === 1 ? keys.filter(([, type]) => type === 'INTEGER').map(([name]) => quoteName(name)) : [];
    const name = key ?? rowIdAlias(columns);
    return name === undefined ? undefined : { name, key };
  }
}

/** `pk` is the position in the primary key, or 0. */
type Column = readonly [name: string, type: string, pk: bigint];

export function hasRowIds(connection: SqlConnection, table: string): boolean {
  const find = connection.internal("SELECT 1 FROM temp.pragma_table_list(?) WHERE schema = 'main' AND type = 'table' AND NOT wr");
  return find.get(table) !== undefined;
}

export function columnsOf(connection: SqlConnection, table: string): Column[] {
  return connection.internal('SELECT name, upper(type), pk FROM temp.pragma_table_xinfo(?)').all(table) as unknown as Column[];
}

/** A name of the row id that no column has taken. */
export function rowIdAlias(columns: readonly Column[]): string | undefined {
  return ['rowid', '_rowid_', 'oid'].find((name) => !columns.some(([column]) => column.toLowerCase() === name));
}
