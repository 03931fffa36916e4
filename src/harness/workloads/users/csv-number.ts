// Reads a number of a CSV file, in the number format of any spreadsheet.

export interface NumberPlace {
  readonly line: number;
  /** Name of the number's column. */
  readonly name: string;
  readonly decimal: '.' | ',' | undefined;
  readonly delimiter: string;
}

const SPELLINGS = {
  '.': /^[+-]?(?:(?:\d+|[1-9]\d{0,2}(?:[,' ]\d{3})+)(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i,
  ',': /^[+-]?(?:(?:\d+|[1-9]\d{0,2}(?:[.' ]\d{3})+)(?:,\d*)?|,\d+)(?:e[+-]?\d+)?$/i,
};

/** Parses a number. Throws if the text is not a number, or is ambiguous. */
export function numberOf(given: string, { line, name, decimal, delimiter }: NumberPlace): number {
  const text = given.trim().replace('\u2212', '-').replaceAll(/\s/g, ' ').replaceAll('\u2019', "'");
  const problem = (what: string) => new Error(`line ${line}, column ${name}: '${given.slice(0, 40)}' ${what}`);
  const read = (mark: '.' | ',') =>
    SPELLINGS[mark].test(text) ? Number(text.replaceAll(mark === '.' ? /[,' ]/g : /[.' ]/g, '').replace(',', '.')) : undefined;
  const [withPoint, withComma] = [decimal === ',' ? undefined : read('.'), decimal === '.' ? undefined : read(',')];
  // Where commas separate the values, a point is the decimal mark.
  const isPoint = delimiter === ',' && text.includes('.');
  if (withPoint !== undefined && withComma !== undefined && withPoint !== withComma && !isPoint)
    throw problem(`may be ${withPoint} or ${withComma}: say which mark is the decimal one, with decimal: '.' or decimal: ','`);
  const value = withPoint ?? withComma;
  if (value === undefined || !Number.isFinite(value))
    throw problem('is not a number: correct it, or take the column out of numbers');
  if (Math.abs(value) > Number.MAX_SAFE_INTEGER && !/e/i.test(text))
    throw problem('has more digits than a number can hold: take the column out of numbers');
  return value;
}
