// An empty database in memory with the tables, indexes and views of an application's. It has no statistics, so SQLite plans as if
// each table were large, and the application's database need not exist any more.

import type { DatabaseSync } from 'node:sqlite';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { maskSqlValues } from '../../../telemetry/sql-values.ts';
import { hashStrings, type TableIndex } from '../../result/plans/statement-plan.ts';

type Row = Readonly<Record<string, string | number | null>>;

/** One row of EXPLAIN QUERY PLAN. */
export interface PlanStep {
  readonly parent: number;
  readonly detail: string;
}

/** The name for the key by which a table itself is stored. */
export const PRIMARY_KEY = 'PRIMARY KEY';
export const SQLITE_DIALECT = { isMysql: false, hasBackslashEscapes: false };

/** In the order in which they are run. A virtual table makes its own ordinary tables. */
const DEFINITIONS = [
  /^PRAGMA foreign_keys = [01]$/,
  /^CREATE VIRTUAL TABLE /,
  /^CREATE TABLE /,
  /^CREATE (UNIQUE )?INDEX /,
  /^CREATE VIEW /,
];
const OWN_COLLATION = /\bCOLLATE\s+(?!["'`]?(?:BINARY|NOCASE|RTRIM)\b)(?:"[^"]+"|'[^']+'|`[^`]+`|\w+)/gi;
/** The query of such a table may make rows from nothing. */
const FILLED_TABLE = /^(CREATE\s+TABLE\s[^(]+?\sAS)\s([^]+)/i;
/** A statement with more functions of the application than this is left unread. */
const MAX_STUBS = 50;

export class SchemaCopy {
  /** The definitions of the indexes that could not be made. */
  readonly failedIndexes: string[] = [];
  readonly views: string[] = [];
  readonly #database = openEmptyDatabase();

  constructor(definitions: readonly string[]) {
    // Of two indexes that are equally good, SQLite takes the later one. Neither their names nor their age may decide that.
    const afterName = (sql: string): string => sql.slice(sql.indexOf('('));
    const sorted = definitions.toSorted((a, b) => afterName(a).localeCompare(afterName(b), 'en'));
    for (const kind of DEFINITIONS)
      for (const sql of sorted.filter((each) => kind.test(each))) {
        const isMade = attempt(() => this.#query(sql)) !== undefined;
        if (!isMade && /^CREATE (UNIQUE )?INDEX /.test(sql)) this.failedIndexes.push(sql);
        if (sql.startsWith('CREATE VIEW ')) this.views.push(sql);
      }
  }

  /** Runs a statement that creates, alters or drops a table, an index or a view. */
  change(sql: string): void {
    const isMade = attempt(() => this.#query(sql.replace(FILLED_TABLE, '$1 SELECT * FROM ($2\n) LIMIT 0'))) !== undefined;
    if (!isMade && /^CREATE\s+(UNIQUE\s+)?INDEX\s/i.test(sql)) this.failedIndexes.push(sql);
  }

  /** Returns the definitions from which another copy can be made. */
  listDefinitions(): string[] {
    const made = this.#query('SELECT sql FROM sqlite_master WHERE sql IS NOT NULL').map(({ sql }) => String(sql));
    return [...made, ...this.failedIndexes];
  }

  /** Runs nothing of the statement, and leaves its parameters unbound. @throws Error of SQLite */
  explain(sql: string): PlanStep[] {
    return this.#query(`EXPLAIN QUERY PLAN ${sql}`) as unknown as PlanStep[];
  }

  /** Returns the name as the schema spells it. Undefined unless it is that of an ordinary table. */
  findTable(name: string): string | undefined {
    const [row] = this.#query(
      "SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0 AND name = ? COLLATE NOCASE",
      name,
    );
    return row && String(row['name']);
  }

  findTableOfIndex(name: string): string | undefined {
    const [row] = this.#query("SELECT tbl_name FROM sqlite_master WHERE type = 'index' AND name = ?", name);
    return row && this.findTable(String(row['tbl_name']));
  }

  listIndexes(table: string): TableIndex[] {
    const listed = this.#query('SELECT name, "unique", origin, partial FROM pragma_index_list(?)', table);
    const [{ wr: isWithoutRowid } = {}] = this.#query('SELECT wr FROM pragma_table_list(?)', table);
    const indexes = listed.map(({ name, unique, origin, partial }): TableIndex => {
      const keys = this.#query('SELECT name, "desc", coll FROM pragma_index_xinfo(?) WHERE key', String(name));
      const [{ sql } = {}] = this.#query('SELECT sql FROM sqlite_master WHERE name = ?', String(name));
      const created = String(sql ?? '');
      const isPlain = partial === 0 && keys.every((key) => key['name'] !== null);
      return {
        table,
        name: origin === 'pk' && isWithoutRowid === 1 ? PRIMARY_KEY : String(name),
        columns: keys.map((key) => String(key['name'] ?? readKeyText(created))),
        isUnique: unique === 1 && partial === 0,
        definition: isPlain
          ? keys.map((key) => Object.values(key).join(' ').toLowerCase()).join()
          : readKeyText(hashStrings(created)),
      };
    });
    if (isWithoutRowid === 1) return indexes;
    // A primary key without an index of its own is the row id.
    const [key] = listed.some(({ origin }) => origin === 'pk')
      ? []
      : this.#query('SELECT name FROM pragma_table_info(?) WHERE pk', table);
    const column = String(key?.['name'] ?? 'rowid');
    return [{ table, name: PRIMARY_KEY, columns: [column], isUnique: true, definition: `row id ${column}` }, ...indexes];
  }

  /** The application's own functions and collations get stand-ins, which no plan calls. */
  #query(sql: string, ...values: string[]): Row[] {
    const text = sql.replaceAll(OWN_COLLATION, 'COLLATE RTRIM');
    for (let stubs = 0; ; stubs++)
      try {
        return this.#database.prepare(text).all(...values) as Row[];
      } catch (error) {
        const [, name] = /^no such function: (\w+)$/.exec(errorMessage(error)) ?? [];
        if (name === undefined || stubs >= MAX_STUBS) throw error;
        this.#database.function(name, { varargs: true, deterministic: true }, () => null);
      }
  }
}

function openEmptyDatabase(): DatabaseSync {
  const sqlite = process.getBuiltinModule('node:sqlite');
  return new sqlite.DatabaseSync(':memory:', { enableDoubleQuotedStringLiterals: true, enableForeignKeyConstraints: false });
}

/** Returns the keys and the condition of a CREATE INDEX statement, without values. */
function readKeyText(sql: string): string {
  const text = maskSqlValues(sql, SQLITE_DIALECT);
  return text
    .slice(text.indexOf('('))
    .replaceAll(/["`]/g, '')
    .replaceAll(/\s+/g, ' ')
    .replace(/^\((.*)\)$/, '$1');
}
