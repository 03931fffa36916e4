// Runs lookups by key in the caller's thread, which saves them the trip to a reader process.
// SQLite cannot be interrupted, so a read runs here only if all of its work is bounded:
// - Compiling. The text is short, and names only stored columns of one table. A view or a generated
//   column could hide any amount of work. The schema, which SQLite parses first, is small.
// - Running. The compiled program has no loop and calls no function, so it visits at most one row.
//   The table has a rowid. Otherwise a search would load every row that it compares, however large.
// - The result. SQLite refuses large values before it copies them.
// - Waiting. The connection never waits for a lock.
// The proof depends on the schema, so each transaction first checks that the schema is the same.

import type { StatementSync } from 'node:sqlite';
import type { SqlValue } from './bytes.ts';
import { collectRows, newBudget, SqlConnection, toSqlite } from './connection.ts';
import type { StatementOutcome } from './outcome.ts';
import { schemaSize } from './schema-size.ts';
import { parseScript } from './sql-text.ts';

/** Runs a read. Returns undefined if a reader process must run it instead; that process also reports any error. */
export type LookUp = (sql: string, params: readonly SqlValue[]) => StatementOutcome | undefined;

const LONGEST_SQL = 512;
const LARGEST_VALUE_BYTES = 64 << 10;
/** Limit on the schema's size. It equals the limit on values, because SQLite reads each definition as a value. */
const LARGEST_SCHEMA_BYTES = LARGEST_VALUE_BYTES;
const MAX_COLUMNS = 32;
const REMEMBERED = 256;

const EQUALITY = String.raw`\w+\s*=\s*(?:\?\d*|-?\d+|'[^']*')`;
const FORM = new RegExp(
  String.raw`^\s*select\s+(?:\*|\w+(?:\s*,\s*\w+)*)\s+from\s+(\w+)\s+where\s+${EQUALITY}(?:\s+and\s+${EQUALITY})*[\s;]*$`,
  'i',
);

/** Instructions that do not move on to another row (sqlite.org/opcode.html). */
const STRAIGHT = new Set(
  `Affinity Column Copy DeferredSeek Goto Halt IdxGT IdxRowid Init Int64 Integer IsNull Ne Noop Null OpenRead RealAffinity
   ResultRow Rowid SeekGE SeekRowid String8 TableLock Transaction Variable`.split(/\s+/),
);

interface Lookup {
  readonly statement: StatementSync;
  readonly parameters: number;
  readonly columns: string[];
}

export class Lookups {
  readonly #connection: SqlConnection;
  /** Compiled lookups by their SQL. Undefined for reads that have the right form but are not bounded. */
  readonly #known = new Map<string, Lookup | undefined>();
  #schemaVersion: bigint | undefined;

  /** @param path an existing database. Throws StoreFailedError if it cannot be opened. */
  constructor(path: string) {
    this.#connection = new SqlConnection(path, { readOnly: true });
    this.#connection.database.exec('PRAGMA busy_timeout = 0');
    this.#connection.database.limits.length = LARGEST_VALUE_BYTES;
  }

  /** Runs the lookups of `work` in one transaction, which sees everything that was applied before this call. */
  together(work: (lookUp: LookUp) => void): void {
    try {
      work(this.#lookUp);
    } finally {
      this.#end();
    }
  }

  /** Closes the connection. Later reads go to the reader processes. */
  close(): void {
    this.#connection.close();
  }

  readonly #lookUp: LookUp = (sql, params) => {
    if (sql.length > LONGEST_SQL || !(this.#known.has(sql) || FORM.test(sql))) return undefined;
    try {
      if (!this.#connection.database.isTransaction) this.#begin();
      const lookup = this.#find(sql);
      if (lookup?.parameters !== params.length) return undefined;
      const row = lookup.statement.get(...params.map(toSqlite)) as SqlValue[] | undefined;
      const rows = row === undefined ? [] : collectRows([row], newBudget());
      return { ok: true, results: [{ columns: lookup.columns, rows, rowsAffected: 0 }] };
    } catch {
      this.#end();
      return undefined;
    }
  };

  #begin(): void {
    const connection = this.#connection;
    connection.internal('BEGIN').run();
    const [version] = connection.internal('PRAGMA schema_version').get() as unknown as [bigint];
    if (version === this.#schemaVersion) return;
    this.#known.clear();
    connection.forgetPrepared();
    this.#schemaVersion = version;
  }

  #end(): void {
    const { database } = this.#connection;
    if (database.isOpen && database.isTransaction) this.#connection.internal('ROLLBACK').run();
  }

  #find(sql: string): Lookup | undefined {
    if (!this.#known.has(sql)) {
      if (this.#known.size >= REMEMBERED) this.#known.delete(this.#known.keys().next().value as string);
      this.#known.set(sql, this.#compile(sql));
    }
    return this.#known.get(sql);
  }

  #compile(sql: string): Lookup | undefined {
    const connection = this.#connection;
    if (schemaSize(connection) > LARGEST_SCHEMA_BYTES) return undefined;
    const [parsed] = parseScript(sql).statements;
    if (parsed === undefined || !this.#isPlainTable(FORM.exec(sql)?.[1] ?? '')) return undefined;
    const program = connection.database.prepare(`EXPLAIN ${parsed.text}`).all() as { opcode: string }[];
    if (!program.every(({ opcode }) => STRAIGHT.has(opcode))) return undefined;
    try {
      const { statement, columns } = connection.prepare(parsed, 'read');
      if (columns > MAX_COLUMNS) return undefined;
      return { statement, parameters: parsed.parameters, columns: statement.columns().map(({ name }) => name) };
    } finally {
      connection.policy.leave();
    }
  }

  /**
   * Whether `name` is a rowid table without hidden columns. The check also makes SQLite reload a changed schema, which compiling
   * a statement would not do.
   */
  #isPlainTable(name: string): boolean {
    const finds = (sql: string) => this.#connection.internal(sql).get(name) !== undefined;
    return (
      finds("SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = ? COLLATE NOCASE") &&
      !finds('SELECT 1 FROM temp.pragma_table_xinfo(?) WHERE hidden') &&
      // Exclude WITHOUT ROWID tables. They are the only tables for which `pragma_index_info` returns rows.
      !finds('SELECT 1 FROM temp.pragma_index_info(?)')
    );
  }
}
