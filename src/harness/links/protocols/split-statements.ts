// Splits a text of several SQL statements, so that each can be explained by itself.

import { nameMaskedSql } from '../../../telemetry/literals.ts';
import { maskSqlValues, type SqlDialect } from '../../../telemetry/sql-values.ts';
import { readSqlShape } from './sql-shape.ts';

export interface StatementPart {
  /** With its values, and one character for each byte. */
  readonly text: string;
  /** Without its values. */
  readonly name: string;
}

/** Each semicolon costs a pass over its statement, so the rest of a text with more is left out. */
const MAX_SEMICOLONS = 200;

/** Returns the statements that look for rows. @param text has one character for each byte */
export function splitStatements(text: string, dialect: SqlDialect): StatementPart[] {
  const texts: string[] = [];
  let start = 0;
  for (const { index } of [...text.matchAll(/;/g)].slice(0, MAX_SEMICOLONS)) {
    // A semicolon in a value or a comment is masked.
    if (!maskSqlValues(text.slice(start, index + 1), dialect).endsWith(';')) continue;
    texts.push(text.slice(start, index));
    start = index + 1;
  }
  if (!maskSqlValues(text.slice(start), dialect).includes(';')) texts.push(text.slice(start));
  return texts
    .map((each) => ({
      text: each,
      name: nameMaskedSql(maskSqlValues(Buffer.from(each, 'latin1').toString(), dialect)),
    }))
    .filter(({ name }) => readSqlShape(name).findsRows);
}
