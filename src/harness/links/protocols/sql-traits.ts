// Reads from the text of an SQL statement whether it writes, and which tables it names. Views, triggers and functions hide both.

import type { StatementTraits } from './database-protocol.ts';
import { cacheByText } from './text-cache.ts';
import type { CallLabel } from './wire-protocol.ts';

const NAME = String.raw`(?:"[^"]+"|\x60[^\x60]+\x60|[\w$\x80-\uffff]+)`;
const TOKEN = new RegExp(String.raw`${NAME}(?:\.${NAME})*|[(),;]`, 'g');
const LAST_NAME = new RegExp(`${NAME}$`);
/** A user's table may begin with pg_ too, as pg_search_documents does. So these are the catalogs that drivers and ORMs read. */
const SYSTEM_TABLE =
  /^(?:pg_(?:catalog\.|stat|auth|repl|prepared|timezone|(?:am|attrdef|attribute|class|collation|constraint|database|depend|description|enum|extension|index(?:es)?|inherits|locks|namespace|proc|range|roles|sequences?|settings|tables|trigger|type|user|(?:mat)?views)$)|information_schema\.|performance_schema\.|mysql\.|dual$)/;
const STATEMENT_START = /^(?:select|insert|replace|update|delete|merge)$/;
const MODIFIER = /^(?:only|lateral|ignore|low_priority|table)$/;
const END_OF_TABLES = /^(?:where|set|group|order|having|limit|window|returning|for|union|values|select|with|stdin|;)$/;
/** A function or a column may have the name of a verb, as in `where (merge = ?)`. */
const WRITE =
  /(?:^|[()] ?|^set statement .*? for )(insert|replace|update|delete|merge|truncate) (?![(=<>!]|(?:is|in|and|or|like) )/g;
const COPY_IN = /^(?:copy .* from stdin|load data)\b/;
const UPSERT = /\bon (?:conflict\b.*\bdo update|duplicate key update)\b/;
/** Matches `stock = stock - ?` and `n = (coalesce(t.n, ?) + ?)`. */
const RELATIVE_CHANGE = /\b(\w+) ?= ?(?:\w*\( ?)*(?:\w+\.)*\1(?:, ?\? ?\))? ?(?:[-+*/]|\|\|)/;
const ROLE_QUESTION = /\bpg_is_in_recovery\b|^show transaction_read_only\b|@@(?:global\.)?(?:innodb_|super_)?read_only\b/;

const byText = cacheByText((masked): StatementTraits => {
  const text = masked.toLowerCase().replaceAll(/\s+/g, ' ');
  const statements = text.split(';').map((each) => each.trim());
  const writes = statements.flatMap(classifyWrites);
  const deletes = writes.includes('delete');
  return {
    write: writes.length === 0 ? undefined : writes.includes('cumulative') && !deletes ? 'cumulative' : 'other',
    tables: findTables(text),
    deletes,
    asksForRole: statements.some((each) => ROLE_QUESTION.test(each)),
  };
});

export function describeSql({ sql = '' }: CallLabel): StatementTraits {
  return byText(sql);
}

/** Returns a table's name as `StatementTraits.tables` has it. */
export function normaliseTable(name: string): string {
  return unquote(LAST_NAME.exec(name)?.[0] ?? name).toLowerCase();
}

function unquote(text: string): string {
  return text.replaceAll(/["`]/g, '');
}

function classifyWrites(statement: string): ('cumulative' | 'delete' | 'other')[] {
  if (COPY_IN.test(statement)) return ['other'];
  return [...statement.matchAll(WRITE)].map(([, verb]) => {
    if (verb === 'delete' || verb === 'truncate') return 'delete';
    return (verb === 'insert' && !UPSERT.test(statement)) || RELATIVE_CHANGE.test(unquote(statement)) ? 'cumulative' : 'other';
  });
}

function findTables(text: string): string[] {
  const tokens = text.match(TOKEN) ?? [];
  const [tables, subqueries] = [new Set<string>(), new Set<string>()];
  // Each pair of parentheses is a scope. FROM names no table in a function, as in `extract(year from born)`.
  let scope = { isStatement: true, isInList: false };
  const outer: (typeof scope)[] = [];
  let expectsTable = false;
  for (const [at, token] of tokens.entries()) {
    const [previous = ';', next] = [tokens[at - 1], tokens[at + 1]];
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
    else if (token === ',') expectsTable = scope.isInList;
    else if (token === 'into' || /^(?:[();] update|; truncate|; copy)$/.test(`${previous} ${token}`)) expectsTable = true;
  }
  return [...tables].filter((name) => !subqueries.has(name));
}
