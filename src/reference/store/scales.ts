// Decides from a write's form whether its cost is bounded. A write in the log must end on every
// replica, and again after every restart, but SQLite cannot be interrupted and does not count its
// work. Light writes make at most one pass over one table and call only functions whose time grows
// with their arguments. Others are tried out before they enter the log: see
// node/write-admission.ts.

import { SqlConnection, StatementError } from './connection.ts';
import { parseScript } from './sql-text.ts';
import type { SqlStatement } from './sql-text.ts';

/**
 * - `light`: may enter the log together with others.
 * - `schema`: changes how others are weighed, so the next write must wait until it is applied.
 * - `heavy`: may take any time.
 */
export type Weight = 'light' | 'schema' | 'heavy';

const AGGREGATES = ['avg', 'count', 'max', 'min', 'sum', 'total'];
/** Functions that neither turn small inputs into huge results nor take quadratic time. */
const LIGHT_FUNCTIONS = new Set(
  `abs ceil ceiling char coalesce floor hex ifnull iif length likelihood likely lower mod nullif octet_length round sign substr
   substring trunc typeof unicode unlikely upper`
    .split(/\s+/)
    .concat(AGGREGATES),
);
const CHANGES_ROWS = new Set(['INSERT', 'REPLACE', 'UPDATE', 'DELETE']);

/** Limit in characters. Compiling longer SQL in the leader's thread would delay its heartbeats. */
const LONGEST_WEIGHED = 64 << 10;

const REMEMBERED = 1_024;
const EXPLAIN = 'EXPLAIN QUERY PLAN ';

export class Scales {
  readonly #connection: SqlConnection;
  readonly #weights = new Map<string, Weight>();
  /** Most writes have the same text as the one before. */
  #latest = { sql: '', form: '' };

  /** @param path an existing database. Throws StoreFailedError if it cannot be opened. */
  constructor(path: string) {
    this.#connection = new SqlConnection(path, { readOnly: true });
  }

  /** Uses the schema applied here. Takes 1 us for a known form, otherwise about 50 us. */
  weigh(sql: string): Weight {
    if (sql.length > LONGEST_WEIGHED) return 'heavy';
    if (sql !== this.#latest.sql) this.#latest = { sql, form: formOf(sql) };
    const { form } = this.#latest;
    let weight = this.#weights.get(form);
    if (weight === undefined) {
      weight = this.#weigh(sql);
      // It fails identically on every replica. Another write of its form may compile, so it is not
      // kept.
      if (weight === undefined) return 'light';
      if (this.#weights.size >= REMEMBERED) this.#weights.delete(this.#weights.keys().next().value as string);
      this.#weights.set(form, weight);
    }
    return weight;
  }

  /** Must be called when the schema may have changed. */
  forget(): void {
    this.#weights.clear();
    this.#connection.forgetPrepared();
    // SQLite notices a new schema only when a statement runs.
    this.#connection.internal('SELECT count(*) FROM sqlite_master').get();
  }

  close(): void {
    this.#connection.close();
  }

  /** Returns undefined if the script is light up to a statement that does not compile. */
  #weigh(sql: string): Weight | undefined {
    const { statements } = parseScript(sql);
    for (const statement of statements) {
      const weight = this.#weighStatement(statement);
      // The rest would run under a schema that does not exist yet, so we cannot weigh it.
      if (weight === 'schema' && statement !== statements.at(-1)) return 'heavy';
      if (weight !== 'light') return weight;
    }
    return 'light';
  }

  #weighStatement(statement: SqlStatement): Weight | undefined {
    try {
      const { facts } = this.#connection.prepare(statement, 'write');
      const isLight = [...facts.functions].every((name) => LIGHT_FUNCTIONS.has(name));
      // ALTER calls internal functions, and makes at most one pass over the table.
      if (statement.keyword === 'ALTER') return 'schema';
      if (!isLight || facts.firesTriggers) return 'heavy';
      if (!CHANGES_ROWS.has(statement.keyword)) return facts.selects ? 'heavy' : statement.kind === 'write' ? 'schema' : 'light';
      if (this.#passes(statement) > 1) return 'heavy';
      // One pass may still double a table, unless the SELECT returns a single row.
      const isOneRow = !/\bgroup\b/i.test(statement.text) && AGGREGATES.some((name) => facts.functions.has(name));
      return statement.keyword === 'INSERT' && facts.reads && facts.selects && !isOneRow ? 'heavy' : 'light';
    } catch (error) {
      if (error instanceof StatementError || (error as { errcode?: unknown }).errcode !== undefined) return undefined;
      throw error;
    } finally {
      this.#connection.policy.leave();
    }
  }

  /** Counts the loops over tables in the query plan, including those for foreign keys. */
  #passes(statement: SqlStatement): number {
    this.#connection.policy.leave();
    const plan = this.#connection.database.prepare(EXPLAIN + statement.text).all() as { detail: string }[];
    return plan.filter(({ detail }) => /^(SCAN|SEARCH) /.test(detail) && !/ CONSTANT ROWS?$/.test(detail)).length;
  }
}

const TEXT = "'[^']*(?:''[^']*)*'(?!')";
const LITERAL = String.raw`(?:${TEXT}|\d+(?:\.\d+)?\b)`;
const LITERALS = new RegExp(LITERAL, 'g');
const ITEM = String.raw`\s*(?:-?${LITERAL}|null|\?)\s*`;
const ROW = String.raw`\s*\(${ITEM}(?:,${ITEM})*\)`;
/** Captures rows of plain values, or a value after an operator. Skips other strings. */
const VALUES = new RegExp(String.raw`([\s)]values${ROW}(?:\s*,${ROW})*|[-+*=<>|]\s*${LITERAL})|${TEXT}`, 'gi');

/**
 * Replaces numbers and strings where they are only values. Elsewhere SQLite may take 'text' as a
 * name, or drop what follows `0 AND`. Comments and quoted names may hide quotes, so SQL with them
 * stays as it is.
 */
function formOf(sql: string): string {
  if (/["`[]|--|\/\*/.test(sql)) return sql;
  return sql.replace(VALUES, (text, values: string | undefined) => values?.replace(LITERALS, '?') ?? text);
}
