// SQLite takes a text in double quotes for a value if no column has that name. Source: "Quirks, Caveats, and Gotchas In SQLite".

import { compileSqlSearch } from '../../../telemetry/sql-values.ts';
import { SQLITE_DIALECT } from './schema-copy.ts';
import type { StatementText } from './statement-log.ts';

/** Matches strings, quoted names and comments. */
const TOKEN = compileSqlSearch()(SQLITE_DIALECT);
/** Only a name can follow these. */
const BEFORE_NAME = /(?:\.|\b(?:as|from|join|into|update|table|index|view|on|exists|savepoint|release|to|with|recursive)\s)\s*$/i;
const LOOK_BEHIND = 24;

const wordsBySchema = new WeakMap<readonly string[], string>();

/** Returns the statement with `?` for each text in double quotes that is not known to be a name. */
export function maskQuotedValues({ sql, schema = [] }: StatementText): string {
  if (!sql.includes('"') || /^\s*(?:create|alter)\b[^;]*;?\s*$/i.test(sql)) return sql;
  const definitions = wordsBySchema.getOrInsertComputed(schema, () => schema.join(' ').toLowerCase());
  const isPlacedAsName = (token: string, at: number): boolean =>
    sql[at + token.length] === '.' || BEFORE_NAME.test(sql.slice(Math.max(0, at - LOOK_BEHIND), at));
  const names = new Set<string>();
  for (const { 0: token, index } of sql.matchAll(TOKEN)) if (isPlacedAsName(token, index)) names.add(token);
  return sql.replaceAll(TOKEN, (token) => {
    if (!token.startsWith('"') || names.has(token) || hasWord(definitions, token.slice(1, -1).toLowerCase())) return token;
    return '?';
  });
}

function hasWord(text: string, word: string): boolean {
  for (let at = word === '' ? -1 : text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1))
    if (!/[\w']/.test(`${text[at - 1] ?? ''}${text[at + word.length] ?? ''}`)) return true;
  return false;
}
