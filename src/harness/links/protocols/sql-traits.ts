// Reads from the text of an SQL statement what it writes and locks, and which tables it names. Views, triggers and functions hide that.

import type { StatementTraits } from './database-protocol.ts';
import { isWord, splitName, splitSqlTokens, unquote } from './sql-tokens.ts';
import { cacheByText } from './text-cache.ts';
import type { CallLabel } from './wire-protocol.ts';

export interface SqlTraits extends StatementTraits {
  /** The first keyword, in lower case. */
  readonly verb: string;
  /** Whether an INSERT says what to do if its row exists, so that it may add none. */
  readonly handlesConflict: boolean;
  /** The lock that lasts until the transaction ends. Readers wait only for the lock of a table. */
  readonly lock: 'table' | 'advisory' | 'rows' | undefined;
  /** Whether the text asks for a lock, as FOR UPDATE does. A plain write takes its locks without asking. */
  readonly asksForLock: boolean;
  /** Whether it passes over locked rows, as the poll of a job queue does. */
  readonly skipsLocked: boolean;
}

/** A user's table may begin with pg_ too, as pg_search_documents does. So these are the catalogs that drivers and ORMs read. */
const SYSTEM_TABLE =
  /^(?:pg_(?:catalog\.|stat|auth|repl|prepared|timezone|(?:am|attrdef|attribute|class|collation|constraint|database|depend|description|enum|extension|index(?:es)?|inherits|locks|namespace|proc|range|roles|sequences?|settings|tables|trigger|type|user|(?:mat)?views)$)|information_schema\.|performance_schema\.|mysql\.|dual$)/;
const STATEMENT_START = /^(?:select|insert|replace|update|delete|merge)$/;
const MODIFIER = /^(?:only|lateral|ignore|low_priority|table|if|exists|concurrently)$/;
/** Matches a token and the one before it, if a table's name follows them. A semicolon stands for the start of a statement. */
const BEFORE_TABLE = /^(?:[();] update|; (?:truncate|copy|cluster)|(?:alter|drop|reindex|materialized) (?:table|view))$/;
const END_OF_TABLES = /^(?:where|set|group|order|having|limit|window|returning|for|union|values|select|with|stdin|;)$/;
/** A function or a column may have the name of a verb, as in `where (merge = ?)`. */
const WRITE =
  /(?:^|[()] ?|^set statement .*? for )(insert|replace|update|delete|merge|truncate) (?![(=<>!]|(?:is|in|and|or|like) )/g;
const COPY_IN = /^(?:copy .* from stdin|load data)\b/;
const UPSERT = /\bon (?:conflict\b.*\bdo update|duplicate key update)\b/;
/** Matches `stock = stock - ?` and `n = (coalesce(t.n, ?) + ?)`. */
const RELATIVE_CHANGE = /\b(\w+) ?= ?(?:\w*\( ?)*(?:\w+\.)*\1(?:, ?\? ?\))? ?(?:[-+*/]|\|\|)/;
const ROLE_QUESTION = /\bpg_is_in_recovery\b|^show transaction_read_only\b|@@(?:global\.)?(?:innodb_|super_)?read_only\b/;

const CONFLICT_CLAUSE = /\bon (?:conflict|duplicate key)\b/;
/** Source: "Table-Level Locks" in PostgreSQL's manual. */
const TABLE_LOCK = /^(?:lock|alter|truncate|drop|reindex|cluster|refresh)\b/;
const ROW_LOCK = /\bfor (?:no key |key )?(?:update|share)\b|\block in share mode\b|\bupdlock\b/;
const OTHER_LOCK_REQUEST = /^lock\b|advisory_(?:xact_)?lock|\bget_lock\b|^begin (?:immediate|exclusive)/;

const byText = cacheByText((masked): SqlTraits => {
  const text = masked.toLowerCase().replaceAll(/\s+/g, ' ');
  const statements = text.split(';').map((each) => each.trim());
  const writes = statements.flatMap(classifyWrites);
  const deletes = writes.includes('delete');
  return {
    write: writes.length === 0 ? undefined : writes.includes('cumulative') && !deletes ? 'cumulative' : 'other',
    tables: findTables(text),
    deletes,
    asksForRole: statements.some((each) => ROLE_QUESTION.test(each)),
    verb: /\w+/.exec(text)?.[0] ?? '',
    handlesConflict: CONFLICT_CLAUSE.test(text),
    lock: classifyLock(statements, writes.length > 0),
    asksForLock: statements.some((each) => ROW_LOCK.test(each) || OTHER_LOCK_REQUEST.test(each)),
    skipsLocked: /\bskip locked\b/.test(text),
  };
});

/** `sql` is a statement without its values and comments, such as the name of a call */
export function describeSql({ sql = '' }: Pick<CallLabel, 'sql'>): SqlTraits {
  return byText(sql);
}

/** Returns a table's name as `StatementTraits.tables` has it. */
export function normaliseTable(name: string): string {
  return (splitName(name).at(-1) ?? name).toLowerCase();
}

function classifyWrites(statement: string): ('cumulative' | 'delete' | 'other')[] {
  if (COPY_IN.test(statement)) return ['other'];
  return [...statement.matchAll(WRITE)].map(([, verb]) => {
    if (verb === 'delete' || verb === 'truncate') return 'delete';
    return (verb === 'insert' && !UPSERT.test(statement)) || RELATIVE_CHANGE.test(unquote(statement)) ? 'cumulative' : 'other';
  });
}

function classifyLock(statements: readonly string[], isWrite: boolean): SqlTraits['lock'] {
  if (statements.some((each) => TABLE_LOCK.test(each))) return 'table';
  if (statements.some((each) => each.includes('advisory_xact_lock'))) return 'advisory';
  // A statement whose end was cut off may have asked for a lock there.
  if (isWrite || statements.some((each) => ROW_LOCK.test(each) || each.endsWith('…'))) return 'rows';
  return undefined;
}

function findTables(text: string): string[] {
  const tokens = splitSqlTokens(text).filter((token) => '(),;'.includes(token) || isWord(token));
  const [tables, subqueries] = [new Set<string>(), new Set<string>()];
  // Each pair of parentheses is a scope. FROM names no table in a function, as in `extract(year from born)`.
  let scope = { isStatement: true, isInList: false };
  const outer: (typeof scope)[] = [];
  let expectsTable = false;
  for (const [at, token] of tokens.entries()) {
    const [previous = ';', next] = [tokens[at - 1], tokens[at + 1]];
    // TABLES is no reserved word, so elsewhere it may be the name of a table.
    if (previous === 'lock' && token === 'tables') continue;
    if (next === 'as' && tokens[at + 2] === '(') subqueries.add(normaliseTable(token));
    if (STATEMENT_START.test(token)) scope.isStatement = true;
    if (token === '(') {
      outer.push(scope);
      scope = { isStatement: expectsTable, isInList: expectsTable };
    } else if (token === ')') {
      scope = outer.pop() ?? scope;
      expectsTable = false;
    } else if (END_OF_TABLES.test(token)) expectsTable = scope.isInList = false;
    else if (expectsTable && !MODIFIER.test(token)) {
      const isFunction = next === '(' && scope.isInList;
      if (!isFunction && token !== ',' && !SYSTEM_TABLE.test(unquote(token))) tables.add(normaliseTable(token));
      expectsTable = false;
    } else if (token === 'join' || (token === 'from' && scope.isStatement && previous !== 'distinct'))
      expectsTable = scope.isInList = true;
    else if (previous === ';' && token === 'lock') expectsTable = scope.isInList = true;
    else if (token === ',') expectsTable = scope.isInList;
    else if (token === 'into' || BEFORE_TABLE.test(`${previous} ${token}`)) expectsTable = true;
  }
  return [...tables].filter((name) => !subqueries.has(name));
}
