// Recognises a row of units below the header of a CSV file. The answer is only a suspicion: 'm' may be metres, or a shirt's size.

/** A number, an amount, a date or a time, in any spelling. */
const FIGURE = /^[^\p{L}\d]*\d(?:[^\p{L}]|(?<=\d)[TZe])*$/iu;
/** The usual spellings of a missing value. */
const NOTHING = /^(?:|n\/?a|nan|null|none|\?)$/i;
/** Above a column of text, a row of units may have a dash, or a note in brackets. */
const PLACEHOLDER = /^(?:[-\u2013\u2014]+|\[.*\]|\(.*\))$/;

/**
 * Whether a row has no figure in any column of figures, a word or a sign in at least one of them, and no value in the others.
 * @param below a sample of the rows that follow it
 */
export function looksLikeUnits(row: readonly string[], below: readonly (readonly string[])[]): boolean {
  let hasUnit = false;
  for (const [column, given] of row.entries()) {
    const cell = given.trim();
    if (NOTHING.test(cell)) continue;
    if (FIGURE.test(cell)) return false;
    if (hasOnlyFigures(below, column)) hasUnit = true;
    else if (!PLACEHOLDER.test(cell)) return false;
  }
  return hasUnit;
}

function hasOnlyFigures(rows: readonly (readonly string[])[], column: number): boolean {
  const values = rows.map((cells) => cells[column]?.trim() ?? '').filter((cell) => !NOTHING.test(cell));
  return values.length > 0 && values.every((cell) => FIGURE.test(cell));
}
