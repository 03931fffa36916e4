// Reads the number of rows that a statement asks for, from its text or from a parameter.

import { compileSqlSearch, type SqlDialect } from '../../../telemetry/sql-values.ts';

/** Stands for LIMIT NULL, LIMIT ALL and SQLite's negative limits. Infinity would not survive JSON. */
export const NO_LIMIT: number = Number.MAX_SAFE_INTEGER;

/** Returns a parameter as a number, null for NULL, or undefined if it cannot be read. @param position from 0 */
export type ReadParameter = (position: number) => number | null | undefined;

const VALUE = String.raw`-?\d+|\?|\$\d+|null\b|all\b`;
/** In MySQL and SQLite, an offset may come before the number. */
const CLAUSE = String.raw`\b(?:limit|fetch\s+(?:first|next))\s+\(?(?:(?<offset>${VALUE})\s*,\s*)?(?<count>${VALUE})`;
const findSearch = compileSqlSearch(String.raw`\?|${CLAUSE}`);

/** Returns the highest of a statement's limits, those of its subqueries included. Undefined if none can be read. */
export function readSqlLimit(text: string, dialect: SqlDialect, readParameter?: ReadParameter): number | undefined {
  let highest: number | undefined;
  let questionMarks = 0;
  for (const { 0: token, groups = {} } of text.matchAll(findSearch(dialect))) {
    const { offset, count } = groups;
    if (token === '?' || offset === '?') questionMarks++;
    if (count === undefined) continue;
    let value: number | null | undefined = /^[a-z]/i.test(count) ? null : Number(count);
    if (count === '?') value = readParameter?.(questionMarks);
    if (count === '?') questionMarks++;
    if (count.startsWith('$')) value = readParameter?.(Number(count.slice(1)) - 1);
    if (value === undefined || Number.isNaN(value)) continue;
    highest = Math.max(highest ?? 0, value === null || value < 0 ? NO_LIMIT : Math.min(value, NO_LIMIT));
  }
  return highest;
}
