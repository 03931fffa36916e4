// Summarises SQL in a few words with few distinct values, such as 'SELECT orders customers'.
// Follows "Generating a summary of the query" in OpenTelemetry's database conventions.

import { scan } from './sql-tokens.ts';
import { parseScript, type SqlScript, SqlTextError } from './sql-text.ts';

/** A table's name follows these words. */
const BEFORE_TABLE = new Set(['FROM', 'INTO', 'UPDATE', 'JOIN', 'TABLE']);
/** These words may come between such a word and the name. */
const BETWEEN = new Set(['IF', 'NOT', 'EXISTS', 'OR', 'REPLACE', 'IGNORE', 'ABORT', 'FAIL', 'ROLLBACK']);
const LONGEST = 255;

/** `parseScript` returns the same object for recent SQL. */
const summaries = new WeakMap<SqlScript, string>();

/** Returns 'unknown' for SQL that no node would run. */
export function summaryOf(sql: string): string {
  try {
    const script = parseScript(sql);
    const known = summaries.get(script);
    if (known !== undefined) return known;
    const statements = script.statements.map(({ keyword, text }) => [keyword, ...tablesOf(text)].join(' '));
    const summary = statements.join('; ').slice(0, LONGEST);
    summaries.set(script, summary);
    return summary;
  } catch (error) {
    if (error instanceof SqlTextError) return 'unknown';
    throw error;
  }
}

function tablesOf(text: string): string[] {
  const tables = new Set<string>();
  let isNext = false;
  for (const { kind, word, start, end } of scan(text)) {
    if (isNext && (word === undefined || !BETWEEN.has(word))) {
      // DO UPDATE SET refers to the table named before.
      if ((kind === 'word' && word !== 'SET') || kind === 'quoted') tables.add(text.slice(start, end));
      isNext = false;
    }
    isNext ||= word !== undefined && BEFORE_TABLE.has(word);
  }
  return [...tables];
}
