// A connection to SQLite for users' SQL: under the policy, with cached statements and bounded
// results.

import { DatabaseSync } from 'node:sqlite';
import type { SQLInputValue, StatementSync } from 'node:sqlite';
import { errorMessage } from '../../runtime/error-message.ts';
import type { SqlValue } from './bytes.ts';
import { MAX_PARAMS, MAX_SQL_BYTES } from './command.ts';
import type { OutcomeCode, ResultSet } from './outcome.ts';
import { noFacts, SqlPolicy } from './policy.ts';
import type { SqlMode, StatementFacts } from './policy.ts';
import type { SqlStatement } from './sql-text.ts';

/** The database failed (disk full, I/O error, damaged file), not the SQL. */
export class StoreFailedError extends Error {
  override readonly name = 'StoreFailedError';
  readonly code = 'store-failed';
  /** The writer may have failed after its commit. */
  readonly maybeApplied = true;
}

/** Whether the database file is damaged, so that it must be rebuilt. */
export function isUnusableFile(error: unknown): boolean {
  return error instanceof StoreFailedError && /malformed|not a database/.test(error.message);
}

const SQLITE_FULL = 13;

/** Whether SQLite said "database or disk is full". */
export function isFull(error: unknown): boolean {
  return error instanceof StoreFailedError && (error.cause as { errcode?: unknown } | undefined)?.errcode === SQLITE_FULL;
}

/** A statement failed, in the same way on every replica. */
export class StatementError extends Error {
  override readonly name = 'StatementError';
  readonly code: OutcomeCode;
  constructor(code: OutcomeCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** Size limit for a text or blob. Statements fail beyond it, so all replicas must agree on it. */
const MAX_VALUE_BYTES = 16 << 20;
const CACHED_STATEMENTS = 256;

/** Fits in one gRPC message (4 MiB by default) with its envelope. */
export const MAX_RESULT_BYTES = (4 << 20) - (64 << 10);
/** Limits memory: a row is larger in memory than on the wire. */
export const MAX_RESULT_ROWS = 100_000;

/**
 * Bytes of the largest row. SQLite builds a row before anybody can measure it, and then copies it.
 * So rows with many columns may only hold smaller values.
 */
const MAX_ROW_BYTES = 96 << 20;

/** Remaining capacity of one outcome. The statements of a script share it. */
export interface ResultBudget {
  rows: number;
  bytes: number;
}

export const newBudget = (): ResultBudget => ({ rows: MAX_RESULT_ROWS, bytes: MAX_RESULT_BYTES });

/** SQLite's result codes (sqlite.org/rescode.html) that blame the statement, not the machine. */
const STATEMENT_CODES = new Set([
  1 /* ERROR */, 18 /* TOOBIG */, 19 /* CONSTRAINT */, 20 /* MISMATCH */, 23 /* AUTH */, 25 /* RANGE */,
]);
export const isStatementCode = (errcode: unknown): errcode is number =>
  typeof errcode === 'number' && STATEMENT_CODES.has(errcode & 0xff);
const CONSTRAINT = 19;
const TOO_BIG = 18;

const ROW_CHANGING = new Set(['INSERT', 'REPLACE', 'UPDATE', 'DELETE']);

export interface PreparedStatement {
  readonly statement: StatementSync;
  readonly mode: SqlMode;
  readonly facts: StatementFacts;
  /** 0 if the statement returns no rows. */
  readonly columns: number;
}

export interface StatementRun {
  readonly result: ResultSet;
  readonly facts: StatementFacts;
  /** SQLite's last_insert_rowid after the statement, or undefined if it was not reported. */
  readonly lastRowId: bigint | undefined;
}

export class SqlConnection {
  readonly database: DatabaseSync;
  readonly policy = new SqlPolicy();
  readonly #internal = new Map<string, StatementSync>();
  readonly #prepared = new Map<string, PreparedStatement>();

  /** @param path a file, or ':memory:'. Throws StoreFailedError if it cannot be opened. */
  constructor(path: string, { readOnly }: { readonly readOnly: boolean }) {
    this.database = guard(`cannot open the database ${path}`, () => {
      const database = new DatabaseSync(path, {
        readOnly,
        enableForeignKeyConstraints: true,
        allowExtension: false,
        defensive: true,
        // A reader that starts while the writer recovers the write-ahead log waits for it.
        timeout: 5_000,
        limits: { length: MAX_VALUE_BYTES, sqlLength: MAX_SQL_BYTES, variableNumber: MAX_PARAMS, attach: 0 },
      });
      // SQLite limits the depth of recursive triggers, but not the number of their branches.
      database.exec('PRAGMA recursive_triggers = OFF; PRAGMA temp_store = MEMORY');
      database.setAuthorizer(this.policy.authorize);
      return database;
    });
  }

  /**
   * Compiles one of our own statements, once. They write `temp.pragma_...`, because a table from
   * the first rules may hide the function in the main schema.
   */
  internal(sql: string): StatementSync {
    let statement = this.#internal.get(sql);
    if (statement === undefined) {
      statement = this.database.prepare(sql, { returnArrays: true, readBigInts: true });
      this.#internal.set(sql, statement);
    }
    return statement;
  }

  /**
   * Runs one statement of a user, and `before` just before it. Throws StatementError, after which
   * the caller's savepoint must undo any effects, or StoreFailedError.
   */
  run(
    statement: SqlStatement,
    params: readonly SqlValue[],
    mode: 'write' | 'read',
    budget: ResultBudget,
    before: (prepared: PreparedStatement) => void = () => {},
  ): StatementRun {
    if (params.length !== statement.parameters)
      throw new StatementError(
        'sql-error',
        `the statement takes ${statement.parameters} parameters, but ${params.length} were given`,
      );
    const effectiveMode = statement.explain ? 'explain' : mode;
    let largestValue = MAX_VALUE_BYTES;
    try {
      const prepared = this.prepare(statement, effectiveMode);
      this.policy.leave();
      before(prepared);
      // SQLite recompiles after a change of the schema, and then asks the authorizer again.
      this.policy.enter(effectiveMode, statement, prepared.facts);
      const bound = params.map(toSqlite);
      if (prepared.columns === 0) {
        const { changes, lastInsertRowid } = prepared.statement.run(...bound);
        // For other statements SQLite repeats the count of the last one that changed rows.
        const rowsAffected = ROW_CHANGING.has(statement.keyword) ? Number(changes) : 0;
        return { result: { columns: [], rows: [], rowsAffected }, facts: prepared.facts, lastRowId: BigInt(lastInsertRowid) };
      }
      if (this.policy.rules.limitsWideRows && prepared.columns * MAX_VALUE_BYTES > MAX_ROW_BYTES) {
        largestValue = Math.floor(MAX_ROW_BYTES / prepared.columns);
        this.database.limits.length = largestValue;
      }
      const rows = collectRows(prepared.statement.iterate(...bound) as Iterable<unknown> as Iterable<SqlValue[]>, budget);
      // Recompiling may have changed what `*` stands for, so read the columns last.
      const columns = prepared.statement.columns().map(({ name }) => name);
      const rowsAffected = statement.kind === 'write' ? rows.length : 0;
      return { result: { columns, rows, rowsAffected }, facts: prepared.facts, lastRowId: undefined };
    } catch (error) {
      if (largestValue < MAX_VALUE_BYTES && isTooBig(error))
        throw new StatementError(
          'result-too-large',
          `a value of more than ${largestValue} bytes in a row of so many columns: ask for fewer columns`,
        );
      throw this.#explain(error);
    } finally {
      if (largestValue < MAX_VALUE_BYTES) this.database.limits.length = MAX_VALUE_BYTES;
      this.policy.leave();
    }
  }

  /** Throws StatementError or SQLite's errors. */
  prepare(statement: SqlStatement, mode: SqlMode): PreparedStatement {
    const cached = this.#prepared.get(statement.text);
    if (cached?.mode === mode) return cached;
    const facts = noFacts();
    this.policy.enter(mode, statement, facts);
    const compiled = this.database.prepare(statement.text, { returnArrays: true, readBigInts: true });
    // SQLite compiles only the first statement. Refuse text in which it sees more than we do.
    if (compiled.sourceSQL !== statement.text)
      throw new StatementError('sql-error', `cannot tell where this statement ends: '${compiled.sourceSQL.slice(-40)}' or later`);
    const prepared = { statement: compiled, mode, facts, columns: compiled.columns().length };
    if (this.#prepared.size >= CACHED_STATEMENTS) this.#prepared.delete(this.#prepared.keys().next().value as string);
    this.#prepared.set(statement.text, prepared);
    return prepared;
  }

  /** Call after a change of the schema, because the statements' facts may have changed. */
  forgetPrepared(): void {
    this.#prepared.clear();
  }

  close(): void {
    if (this.database.isOpen) this.database.close();
  }

  #explain(error: unknown): Error {
    if (error instanceof StatementError) return error;
    const { denial } = this.policy;
    if (denial !== undefined) return new StatementError(denial.code, denial.message);
    return fromSqlite(error, 'the statement failed');
  }
}

/** Runs `action` and turns SQLite's errors into StoreFailedError. */
export function guard<T>(what: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (error instanceof StoreFailedError) throw error;
    throw new StoreFailedError(`${what}: ${errorMessage(error)}`, { cause: error });
  }
}

const isTooBig = (error: unknown) => (error as { errcode?: unknown } | undefined)?.errcode === TOO_BIG;

function fromSqlite(error: unknown, what: string): Error {
  if (!(error instanceof Error)) return new StoreFailedError(`${what}: ${String(error)}`);
  const { errcode } = error as { errcode?: unknown };
  if (!isStatementCode(errcode)) return new StoreFailedError(`${what}: ${error.message}`, { cause: error });
  return new StatementError((errcode & 0xff) === CONSTRAINT ? 'constraint' : 'sql-error', error.message);
}

/** node:sqlite binds numbers as floating-point. `3 / 2` is 1 only if both are integers. */
export function toSqlite(value: SqlValue): SQLInputValue {
  return typeof value === 'number' && Number.isSafeInteger(value) ? BigInt(value) : value;
}

export function collectRows(source: Iterable<SqlValue[]>, budget: ResultBudget): SqlValue[][] {
  const rows: SqlValue[][] = [];
  for (const row of source) {
    budget.rows--;
    budget.bytes -= 4;
    for (let at = 0; at < row.length; at++) {
      const value = row[at] as SqlValue;
      if (typeof value === 'bigint') {
        const asNumber = Number(value);
        if (Number.isSafeInteger(asNumber)) row[at] = asNumber;
        budget.bytes -= 12;
      } else
        budget.bytes -=
          12 + (typeof value === 'string' ? Buffer.byteLength(value) : value instanceof Uint8Array ? value.byteLength : 0);
    }
    if (budget.rows < 0)
      throw new StatementError('result-too-large', `more than ${MAX_RESULT_ROWS} rows: ask for fewer with LIMIT`);
    if (budget.bytes < 0)
      throw new StatementError(
        'result-too-large',
        `the rows are larger than ${MAX_RESULT_BYTES} bytes: ask for less with LIMIT or fewer columns`,
      );
    rows.push(row);
  }
  return rows;
}
