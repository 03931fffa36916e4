// Decides which writes may enter the log without a trial run; see node/write-admission.ts. A write in the log must end on every
// replica, and again after every restart, but SQLite cannot be interrupted. So a write is heavy unless its compiled program proves
// that it takes few steps, whatever the database holds. The program also shows the work that the schema adds: indexes, constraints,
// defaults, generated columns and foreign keys.
//
// Compiling happens in the leader's thread, so it is bounded too. Each level of subqueries, views or triggers could double its time.

import { sum } from '../../runtime/sum.ts';
import { isStatementCode, SqlConnection } from './connection.ts';
import { noFacts } from './policy.ts';
import { SCHEMA_CHANGES } from './schema-check.ts';
import { parseScript } from './sql-text.ts';
import type { SqlStatement } from './sql-text.ts';
import { scan, type Token } from './sql-tokens.ts';
import { boundSteps, type Instruction } from './step-bound.ts';

/**
 * - `light`: may enter the log together with others.
 * - `schema`: light, but changes how others are weighed, so the next write must wait until it is applied.
 * - `heavy`: may take any time.
 */
export type Weight = 'light' | 'schema' | 'heavy';

/**
 * Limit on the instructions of a light write. An instruction handles at most a row of 16 MiB, which takes some 10 ms. So the worst
 * light write takes about as long as the trial run allows a heavy one. A write of one row has 20 to 60 instructions.
 */
export const MAX_LIGHT_STEPS = 1_000;

/** Limit in characters. Compiling longer SQL in the leader's thread would delay its heartbeats. */
const LONGEST_WEIGHED = 64 << 10;

const REMEMBERED = 1_024;

/** The parts of the schema that weighing depends on. */
interface SchemaTraits {
  /** Names of the views, in upper case and without quotes. */
  readonly views: ReadonlySet<string>;
  /** Whether an index has a condition or an expression. A literal value may then decide whether a statement can use it. */
  readonly plansByValues: boolean;
}

export class Scales {
  readonly #connection: SqlConnection;
  readonly #weights = new Map<string, Weight>();
  #traits: SchemaTraits | undefined;
  #schemaVersion: bigint | undefined;
  /** Most writes have the same text as the one before. */
  #latest = { sql: '', form: '' };

  /** @param path an existing database. Throws StoreFailedError if it cannot be opened. */
  constructor(path: string) {
    // The connection never writes, but a read-only one would leave CHECK constraints out of its programs.
    this.#connection = new SqlConnection(path, { readOnly: false });
    this.#connection.policy.refusesTriggers = true;
    // Generated columns can refer to each other, so that a short statement compiles to a huge program.
    this.#connection.database.limits.vdbeOp = 4 * MAX_LIGHT_STEPS;
  }

  /** Uses the schema applied here. Takes 1 us for a known form, otherwise about 100 us. */
  weigh(sql: string): Weight {
    if (sql.length > LONGEST_WEIGHED) return 'heavy';
    const traits = (this.#traits ??= readTraits(this.#connection));
    if (sql !== this.#latest.sql) this.#latest = { sql, form: formOf(sql) };
    const form = traits.plansByValues ? sql : this.#latest.form;
    let weight = this.#weights.get(form);
    if (weight === undefined) {
      weight = this.#weigh(sql, traits);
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
    const [version] = this.#connection.internal('PRAGMA schema_version').get() as unknown as [bigint];
    if (version === this.#schemaVersion) return;
    this.#schemaVersion = version;
    this.#weights.clear();
    this.#traits = undefined;
  }

  close(): void {
    this.#connection.close();
  }

  /** Returns undefined if the script is light up to a statement that does not compile. */
  #weigh(sql: string, traits: SchemaTraits): Weight | undefined {
    const { statements } = parseScript(sql);
    let steps = 0;
    for (const statement of statements) {
      if (statement.explain || !compilesQuickly(statement, traits)) return 'heavy';
      const ownSteps = this.#boundSteps(statement);
      if (ownSteps === undefined) return undefined;
      steps += ownSteps;
      if (steps > MAX_LIGHT_STEPS) return 'heavy';
      if (!SCHEMA_CHANGES.has(statement.keyword)) continue;
      // Replicas compile new triggers and all views, also a view whose table was missing until now.
      if (traits.views.size > 0 || scan(statement.text)[1]?.word !== 'TABLE') return 'heavy';
      // The rest would run under a schema that does not exist yet, so we cannot weigh it.
      return statement === statements.at(-1) ? 'schema' : 'heavy';
    }
    return 'light';
  }

  /** Returns undefined if the statement does not compile. */
  #boundSteps(statement: SqlStatement): number | undefined {
    const { database, policy } = this.#connection;
    const facts = noFacts();
    policy.enter('write', statement, facts);
    try {
      return boundSteps(database.prepare(`EXPLAIN ${statement.text}`).all() as unknown as Instruction[]);
    } catch (error) {
      const { errcode } = error as { errcode?: unknown };
      if (errcode === undefined) throw error;
      return facts.firesTriggers || !isStatementCode(errcode) ? Infinity : undefined;
    } finally {
      policy.leave();
    }
  }
}

/** Reading sqlite_master also makes SQLite notice a new schema, which compiling a statement would not do. */
function readTraits(connection: SqlConnection): SchemaTraits {
  const names = (sql: string) => (connection.internal(sql).all() as unknown as [string][]).flat();
  const views = names("SELECT name FROM sqlite_master WHERE type = 'view'");
  const special = names(`
    SELECT i.name FROM sqlite_master t, temp.pragma_index_list(t.name) i
    WHERE t.type = 'table' AND (i.partial OR EXISTS (SELECT 1 FROM temp.pragma_index_xinfo(i.name) WHERE cid = -2))`);
  return { views: new Set(views.map(plainName)), plansByValues: special.length > 0 };
}

const plainName = (text: string): string => text.replaceAll(/['"`[\]]/g, '').toUpperCase();

/** Whether the statement is short, names no view, and has at most one SELECT and no WITH. */
function compilesQuickly({ text }: SqlStatement, { views }: SchemaTraits): boolean {
  const tokens = scan(text);
  if (tokens.length > MAX_LIGHT_STEPS) return false;
  const count = (keyword: string) => sum(tokens, ({ word }) => Number(word === keyword));
  const namesView = ({ start, end }: Token) => views.has(plainName(text.slice(start, end)));
  return count('SELECT') <= 1 && count('WITH') === 0 && !(views.size > 0 && tokens.some(namesView));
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
