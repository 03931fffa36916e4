// Reads CSV as spreadsheets and people save it. `csv-records.ts` has the syntax. This file finds the delimiter and the header,
// and refuses what could be read in two ways. Messages quote no row, because rows hold passwords.

import { getCallSites } from 'node:util';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { plural } from '../../../runtime/numbers.ts';
import { numberOf } from './csv-number.ts';
import { type Dialect, QuoteError, RecordReader } from './csv-records.ts';
import { looksLikeUnits } from './csv-units.ts';
import { allocateIndex, nextLine } from './file-text.ts';
import type { RowOptions } from './options.ts';

const DELIMITERS = [',', ';', '\t', '|'];
/** Number of lines that are sampled to detect the delimiter. */
const SAMPLE = 200;

interface Line {
  readonly cells: readonly string[];
  /** Number of the line on which the record ends, from 1. */
  readonly line: number;
  /** Offset of the record's first byte. */
  readonly start: number;
}

/** How the records of a file become rows. */
export interface CsvLayout extends Dialect {
  /** Names of the columns, with '' for a column that is left out. */
  readonly names: readonly string[];
  /** Names of the columns whose values are numbers. */
  readonly numbers: readonly string[];
  readonly decimal: RowOptions['decimal'];
}

interface CsvIndex {
  /** Offset of each row. */
  readonly starts: Uint32Array;
  readonly csv: CsvLayout;
}

/** Checks every row, and returns their offsets. */
export function indexCsv(bytes: Buffer, options: RowOptions): CsvIndex {
  // Honour a first line such as `sep=;`, with which a file tells Excel its delimiter.
  const named = /^"?sep=(.)"?[ \t,;]*(?:\r|\n)/i.exec(bytes.toString('utf8', 0, Math.min(nextLine(bytes, 0), 1 << 16)))?.[1];
  const fromLine = options.headerLine ?? (named === undefined ? 1 : 2);
  const delimiter = options.delimiter ?? named ?? delimiterOf(bytes, fromLine);
  const sample = sampleOf(bytes, delimiter, fromLine);
  const at = options.columns === undefined && options.headerLine === undefined ? headerAt(sample) : 0;
  const trims = options.columns === undefined && sample[at]?.cells.some((cell) => cell !== cell.trim()) === true;
  const lines = readLines(bytes, { delimiter, trims }, fromLine);
  for (let title = 0; title < at; title++) lines.next();
  const hasHeader = options.columns === undefined || options.headerLine !== undefined;
  const header = hasHeader ? lines.next().value : undefined;
  if (options.unitsRow === true) lines.next();
  const names = options.columns ?? header?.cells.map((cell) => cell.trim()) ?? [];
  const numbers = (options.numbers ?? []).flatMap((name) => columnOf(name, names) ?? []);
  const csv = { delimiter, trims, names, numbers, decimal: options.decimal };
  const { starts, filledColumns, last, problem } = scanRows(lines, header, csv, allocateIndex(bytes));
  // Check the header before reporting a wrong row, because a wrong header is often the cause.
  if (options.columns === undefined && header !== undefined) checkNames(names, header.line, filledColumns);
  const unknown = options.numbers?.find((name) => columnOf(name, names) === undefined);
  if (unknown !== undefined) throw new Error(`numbers: ${noColumn(unknown, names)}`);
  if (last !== undefined && isTotal(last))
    throw new Error(`line ${last.line} looks like a row of totals, and not like data: remove it`);
  if (options.unitsRow === undefined) refuseUnitsRow(sample.slice(hasHeader ? at + 1 : at));
  if (problem !== undefined) throw problem;
  return { starts, csv };
}

/** Throws if the first row seems to hold units. Only the user knows whether to skip it, because it may be data. */
function refuseUnitsRow([first, ...rest]: readonly Line[]): void {
  const below = rest.map(({ cells }) => cells);
  if (first !== undefined && looksLikeUnits(first.cells, below))
    throw new Error(
      `line ${first.line} looks like a row of units: skip it with the option unitsRow: true, or write unitsRow: false if it is data`,
    );
}

interface Scan {
  readonly starts: Uint32Array;
  /** Whether each column has a value in any row. */
  readonly filledColumns: readonly boolean[];
  readonly last: Line | undefined;
  /** The error of the first row that is wrong. */
  readonly problem: Error | undefined;
}

function scanRows(lines: Iterable<Line>, header: Line | undefined, csv: CsvLayout, index: Uint32Array): Scan {
  const { names, numbers, decimal, delimiter } = csv;
  const needed = names.findLastIndex((name) => name !== '') + 1;
  const filledColumns = names.map(() => false);
  const numeric = names.flatMap((name, column) => (numbers.includes(name) ? [{ name, column }] : []));
  let count = 0;
  let last: Line | undefined;
  let problem: Error | undefined;
  for (last of lines) {
    const { cells, line, start } = last;
    for (let column = 0; column < names.length; column++) filledColumns[column] ||= isFilled(cells[column] ?? '');
    // Skip a row that repeats the header, as in files that were concatenated.
    if (problem !== undefined || (needed > 1 && header?.cells.every((cell, column) => cell === cells[column]) === true)) continue;
    try {
      if (cells.length < needed || cells.findLastIndex(isFilled) >= needed) throw widthProblem(line, cells, needed, delimiter);
      for (const { name, column } of numeric) numberOf(valueOf(cells[column] as string), { line, name, decimal, delimiter });
      index[count++] = start;
    } catch (error) {
      problem = error as Error;
    }
  }
  return { starts: index.subarray(0, count), filledColumns, last, problem };
}

/** Returns a function that makes the row at an offset that `indexCsv` has found. */
export function csvRowReader(bytes: Buffer, csv: CsvLayout, file: string): (start: number) => object {
  const { names, numbers, decimal, delimiter } = csv;
  const reader = new RecordReader(bytes, csv);
  const prototype = refusingUnknownColumns(file, names);
  // Rows are copies of this object, so that every column is an own property, even one named __proto__.
  const empty: Record<string, unknown> = Object.fromEntries(names.filter((name) => name !== '').map((name) => [name, '']));
  return (start) => {
    reader.at = start;
    const cells = reader.read();
    const row = { ...empty };
    names.forEach((name, column) => {
      if (name === '') return;
      const value = valueOf(cells[column] as string);
      row[name] = numbers.includes(name) ? numberOf(value, { line: 0, name, decimal, delimiter }) : value;
    });
    return Object.setPrototypeOf(row, prototype) as object;
  };
}

/** Unwraps ="007", which exports write to keep Excel from converting the value to a number. */
function valueOf(cell: string): string {
  return cell.startsWith('=') ? cell.replace(/^="([^"]*)"$/, '$1') : cell;
}

/** Whether a line looks like a spreadsheet's total: its first value is a word such as 'Total', and some cell is empty. */
function isTotal({ cells }: Line): boolean {
  return /^((grand |sub)?totale?|sum(me|a)?|gesamt)\s*:?$/i.test(cells.find(isFilled)?.trim() ?? '') && !cells.every(isFilled);
}

function isFilled(cell: string): boolean {
  return cell.trim() !== '';
}

/** Yields the records that have at least one value. */
function* readLines(bytes: Buffer, dialect: Dialect, fromLine: number, toLine = Infinity): Generator<Line, undefined> {
  const reader = new RecordReader(bytes, dialect);
  let lastLine = 0;
  try {
    while (!reader.isDone && reader.line < toLine) {
      const start = reader.at;
      const isWanted = reader.line + 1 >= fromLine;
      const cells = reader.read();
      if (isWanted && cells.some(isFilled)) yield { cells, line: (lastLine = reader.line), start };
    }
  } catch (error) {
    if (!(error instanceof QuoteError)) throw error;
    // Ignore the error in a sample, which may have been read with the wrong delimiter.
    if (toLine === Infinity)
      throw new Error(`after line ${lastLine}, ${error.message}; write a quotation mark inside a value twice`, { cause: error });
  }
}

function sampleOf(bytes: Buffer, delimiter: string, fromLine: number): Line[] {
  return [...readLines(bytes, { delimiter, trims: false }, fromLine, fromLine + SAMPLE)];
}

/** Chooses the delimiter with which most records have the same number of values, above one. */
function delimiterOf(bytes: Buffer, fromLine: number): string {
  const scored = DELIMITERS.map((delimiter) => {
    const lines = sampleOf(bytes, delimiter, fromLine);
    const [usual = []] = [...Map.groupBy(lines, ({ cells }) => cells.length).values()].sort(
      (a, b) => b.length - a.length || (b[0] as Line).cells.length - (a[0] as Line).cells.length,
    );
    const width = usual[0]?.cells.length ?? 0;
    return { delimiter, width, share: width > 1 ? usual.length / lines.length : 0 };
  }).sort((a, b) => b.share - a.share || b.width - a.width);
  const [best, second] = scored as [(typeof scored)[number], (typeof scored)[number]];
  if (best.share === 0) return ',';
  if (best.share === second.share && best.width === second.width)
    throw new Error(
      `the file's delimiter is ambiguous: values may be separated by ${JSON.stringify(best.delimiter)} or by ${JSON.stringify(second.delimiter)}: say which with the option delimiter`,
    );
  return best.delimiter;
}

/** Finds the header. A line before it is taken for a title or a comment if it fills at most half of the columns. */
function headerAt(lines: readonly Line[]): number {
  const counts = lines.map(({ cells }) => cells.filter(isFilled).length);
  // Use the most frequent count, so that one record with a stray delimiter does not decide.
  const [[usual] = [1]] = [...Map.groupBy(counts, (count) => count)].sort(
    ([a, ofA], [b, ofB]) => ofB.length - ofA.length || b - a,
  );
  const width = lines.at(-1)?.cells.length ?? 0;
  return Math.max(
    0,
    lines.findIndex(({ cells }, at) => {
      const isComment = /^#( |$)/.test(cells[0] ?? '') && cells.length !== width;
      return !isComment && (counts[at] as number) > usual / 2 && cells.length * 2 > width;
    }),
  );
}

/**
 * Validates the header. A column may lack a name only if it has no values, or if it is the first column, where pandas writes row
 * numbers.
 */
function checkNames(names: readonly string[], line: number, filledColumns: readonly boolean[]): void {
  const advice =
    'set the option headerLine to the number of the line with the names, or list the names in the option columns if the file has none';
  if (names.some((name) => /^[^\s@]+@[^\s@]+\.\w+$/.test(name)) || isNumeric(names))
    throw new Error(`line ${line} looks like values, not like names of columns: ${advice}`);
  const nameless = names.findIndex((name, column) => name === '' && column > 0 && filledColumns[column]);
  if (nameless >= 0) throw new Error(`column ${nameless + 1} has values, but no name in line ${line}: ${advice}`);
  const twice = names.findIndex((name, column) => name !== '' && names.indexOf(name) < column);
  if (twice >= 0)
    throw new Error(
      `line ${line} has the same name for the columns ${names.indexOf(names[twice] as string) + 1} and ${twice + 1}: ${advice}`,
    );
}

/** Whether the first column's name is a number, which suggests a row of values. Later columns may be named after years. */
function isNumeric(names: readonly string[]): boolean {
  return /^-?[\d.,]+$/.test(names.find((name) => name !== '') ?? '');
}

function widthProblem(line: number, cells: readonly string[], needed: number, delimiter: string): Error {
  const found = cells.length < needed ? cells.length : cells.findLastIndex(isFilled) + 1;
  const advice =
    found < needed
      ? 'complete the line, or remove it if it is a note'
      : `put a value with ${JSON.stringify(delimiter)} in quotation marks, or name the line of the header with headerLine`;
  return new Error(
    `line ${line} has ${plural(found, 'value')}, but there ${needed === 1 ? 'is' : 'are'} ${plural(needed, 'column')}: ${advice}`,
  );
}

/** Finds the column with this name, or else the only column whose name differs just in letter case. */
function columnOf(name: string, names: readonly string[]): string | undefined {
  const alike = names.filter((each) => each.toLowerCase() === name.toLowerCase());
  return names.includes(name) ? name : alike.length === 1 ? alike[0] : undefined;
}

function noColumn(name: string, names: readonly string[]): string {
  const known = names.filter((each) => each !== '');
  return `there is no column '${name}'${didYouMean(name, known) || `; there are ${known.join(', ')}`}`;
}

/** Matches property names that JavaScript and its libraries probe on any object. Reading them must not throw. */
export const PROBES: RegExp = /^(then|toJSON|inspect|length|nodeType|asymmetricMatch|[$@_]{2}.*)$/;

/**
 * Returns a prototype for rows that throws for unknown columns. A misspelled column would otherwise send the text 'undefined'.
 */
function refusingUnknownColumns(file: string, names: readonly string[]): object {
  return new Proxy(Object.create(null) as object, {
    get(_target, key, row) {
      if (typeof key === 'symbol' || key in Object.prototype) return Reflect.get(Object.prototype, key, row) as unknown;
      const column = columnOf(key, names);
      if (column !== undefined) return Object.getOwnPropertyDescriptor(row, column)?.value as unknown;
      if (PROBES.test(key)) return undefined;
      // Node probes names that could be columns too. For example, `console.log` and `assert` read `href`.
      if (getCallSites(2)[1]?.scriptName.startsWith('node:') === true) return undefined;
      throw Object.assign(new TypeError(`${file}: ${noColumn(key, names)}`), { code: 'NO_COLUMN' });
    },
  });
}
