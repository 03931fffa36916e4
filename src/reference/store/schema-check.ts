// After a schema change, checks the SQL that SQLite compiles later or without asking the
// authorizer. The policy leaves DEFAULT to this check. SQLite asks about a CHECK only in CREATE TABLE (not when
// ALTER TABLE adds it with a column), and about a trigger's body only when a statement fires it.
// policy.test.ts tries each path.

import { errorMessage } from '../../runtime/error-message.ts';
import { SqlConnection, StatementError } from './connection.ts';
import { INTERNAL_PREFIX, isInternal, noFacts } from './policy.ts';
import type { Denial, StatementFacts } from './policy.ts';
import { scan } from './sql-tokens.ts';

export const quoteName = (name: string) => `"${name.replaceAll('"', '""')}"`;

/** The main keywords of statements that change the schema. */
export const SCHEMA_CHANGES: ReadonlySet<string> = new Set(['CREATE', 'DROP', 'ALTER', 'ANALYZE', 'REINDEX']);

export class SchemaCheck {
  readonly #connection: SqlConnection;
  /** Compiles definitions again. Nothing is ever executed in it. */
  readonly #scratch = new SqlConnection(':memory:', { readOnly: false });

  constructor(connection: SqlConnection) {
    this.#connection = connection;
  }

  /** Names that a statement must not add to. Some may be there from earlier rules. */
  reservedNames(): Set<string> {
    const names = this.#connection
      .internal(
        `SELECT lower(name) FROM sqlite_master
         WHERE lower(name) GLOB '${INTERNAL_PREFIX}*' OR (type IN ('table', 'view') AND lower(name) GLOB 'pragma_*')`,
      )
      .all() as unknown as [string][];
    return new Set(names.flat());
  }

  /**
   * Throws StatementError if the statement created something forbidden. The caller must undo it.
   * @param before `reservedNames` before the statement
   */
  verify(facts: StatementFacts, before: ReadonlySet<string>): void {
    const { rules } = this.#connection.policy;
    const added = [...this.reservedNames()].filter((name) => !before.has(name));
    if (added.some(isInternal))
      throw new StatementError('forbidden-sql', `names that begin with ${INTERNAL_PREFIX} are reserved for windtunnel`);
    // Such a table would hide the function of the same name.
    if (added.length > 0 && rules.reservesPragmaNames)
      throw new StatementError('forbidden-sql', 'names that begin with pragma_ are reserved for SQLite');
    this.#scratch.policy.rules = rules;
    for (const table of facts.touchedTables) this.#verifyTable(table);
    for (const table of facts.triggeredTables) this.#verifyTriggers(table);
  }

  close(): void {
    this.#scratch.close();
  }

  #verifyTable(table: string): void {
    const parents = this.#connection.internal('SELECT "table" FROM temp.pragma_foreign_key_list(?)').all(table) as unknown as [
      string,
    ][];
    // Otherwise our own deletes would have to check, or cascade into, users' tables.
    if (parents.some(([parent]) => parent.toLowerCase().startsWith(INTERNAL_PREFIX)))
      throw new StatementError('forbidden-sql', `a foreign key of '${table}' refers to a table of windtunnel`);
    const definition = this.#first("SELECT sql FROM sqlite_master WHERE type = 'table' AND lower(name) = lower(?)", table);
    if (definition === undefined) return;
    this.#refuse(this.#denialOf(this.#scratch, definition[0] as string), `table '${table}'`);
    const columns = this.#connection
      .internal('SELECT name, dflt_value FROM temp.pragma_table_xinfo(?) WHERE dflt_value IS NOT NULL')
      .all(table);
    for (const [name, expression] of columns as unknown as [string, string][]) {
      const where = `the default of '${table}.${name}'`;
      const denial = this.#denialOf(this.#scratch, `SELECT (\n${expression}\n)`, (message) => {
        // DEFAULT takes a single bare word as text, SELECT as the name of a column.
        if (scan(expression).length > 1) throw new StatementError('not-deterministic', `${where} cannot be checked: ${message}`);
      });
      this.#refuse(denial, where);
    }
  }

  /** Compiles one statement of each kind on the table, and its triggers with them. */
  #verifyTriggers(table: string): void {
    const columns = this.#connection
      .internal('SELECT name FROM temp.pragma_table_xinfo(?) WHERE hidden = 0')
      .all(table) as unknown as [string][];
    const target = quoteName(table);
    const assignments = columns.map(([name]) => `${quoteName(name)} = ${quoteName(name)}`).join(', ');
    for (const sql of [`INSERT INTO ${target} DEFAULT VALUES`, `UPDATE ${target} SET ${assignments}`, `DELETE FROM ${target}`])
      this.#refuse(this.#denialOf(this.#connection, sql), `a trigger of '${table}'`);
  }

  #denialOf(
    { database, policy }: SqlConnection,
    sql: string,
    onOtherError: (message: string) => void = () => {},
  ): Denial | undefined {
    policy.enter('write', { keyword: sql.startsWith('CREATE') ? 'CREATE' : '', text: sql }, noFacts());
    try {
      database.prepare(sql);
    } catch (error) {
      if (policy.denial === undefined) onOtherError(errorMessage(error));
    } finally {
      policy.leave();
    }
    return policy.denial;
  }

  #refuse(denial: Denial | undefined, where: string): void {
    if (denial !== undefined) throw new StatementError(denial.code, `${where}: ${denial.message}`);
  }

  #first(sql: string, ...params: (string | bigint)[]): unknown[] | undefined {
    return this.#connection.internal(sql).get(...params) as unknown as unknown[] | undefined;
  }
}
