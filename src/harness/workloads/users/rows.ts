// Turns the bytes of a data file into rows. Errors tell the user what is wrong, and where. CSV and JSON Lines are kept as bytes,
// because objects take some thirty times as much memory.
// The CSV reader is our own, because it must be able to begin at any record without setup.

import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { rememberSecretsOfRow } from '../../../runtime/hidden-values.ts';
import { type CsvLayout, csvRowReader, indexCsv } from './csv.ts';
import { allocateIndex, endOfLine, nextLine, skipBlanks, toUtf8 } from './file-text.ts';
import { frozen } from './frozen.ts';
import { FieldWatch } from './missing-fields.ts';
import type { RowOptions } from './options.ts';

const OF_CSV = ['numbers', 'decimal', 'delimiter', 'columns', 'headerLine', 'unitsRow'] as const;

/**
 * Limits on the leading rows of a file that are parsed once before the load and cached. All other rows are parsed at each use.
 */
const MAX_KEPT_ROWS = 10_000;
const MAX_KEPT_BYTES = 2 ** 20;

/** A file whose rows have been checked. Threads share it without a copy. */
export interface IndexedFile {
  /** The file's content, in UTF-8. */
  readonly bytes: Uint8Array;
  /** Offset of each row. */
  readonly starts: Uint32Array;
  /** The layout of a CSV file. Undefined for JSON Lines. */
  readonly csv?: CsvLayout;
}

export type FileContent = IndexedFile | { readonly list: readonly unknown[] };

/** The rows of a file. They are frozen, because users share them. A row's secrets are registered for hiding before it is used. */
export interface Rows {
  readonly length: number;
  /**
   * Returns a row.
   * @param index from 0 to `length` - 1
   */
  at(index: number): unknown;
}

/** Validates and indexes a whole file, which must have at least one row. The buffer `file` may be changed, and is kept. */
export function readContent(file: Buffer, options: RowOptions): FileContent {
  const { format = /\.(jsonl|ndjson)$/i.test(options.file) ? 'jsonl' : /\.json$/i.test(options.file) ? 'json' : 'csv' } = options;
  const misplaced = format === 'csv' ? undefined : OF_CSV.find((option) => options[option] !== undefined);
  if (misplaced !== undefined) throw new Error(`the option ${misplaced} is for CSV, but the file is JSON: remove that option`);
  const bytes = toUtf8(file, options.encoding);
  const first = skipBlanks(bytes, 0);
  if (first === bytes.length) throw new Error('the file has no rows: add at least one row of data');
  // A JSON array may have been saved with the extension of JSON Lines.
  const isList = format === 'json' || /^\[\s*[{\r\n]/.test(bytes.toString('utf8', first, first + 1_024));
  const content =
    format === 'csv'
      ? { bytes, ...indexCsv(bytes, options) }
      : isList
        ? readJson(bytes)
        : { bytes, starts: indexJsonLines(bytes) };
  if (('list' in content ? content.list : content.starts).length === 0)
    throw new Error('the file has no rows: add at least one row of data');
  return content;
}

/**
 * Returns the rows of a file's content.
 * @param file the file's name, for messages
 */
export function openRows(content: FileContent, file: string): Rows {
  const all = 'list' in content ? content.list : indexedRows(content, file);
  const fields = 'list' in content || content.csv === undefined ? new FieldWatch(file, all) : undefined;
  const make = (index: number): unknown => {
    const row = frozen(fields === undefined ? all.at(index) : fields.watch(all.at(index)));
    rememberSecretsOfRow(row);
    return row;
  };
  const isKept = (index: number): boolean =>
    index < Math.min(all.length, MAX_KEPT_ROWS) && ('list' in content || (content.starts[index] as number) < MAX_KEPT_BYTES);
  const kept: unknown[] = [];
  while (isKept(kept.length)) kept.push(make(kept.length));
  return { length: all.length, at: (index) => (index < kept.length ? kept[index] : make(index)) };
}

function indexedRows({ bytes: view, starts, csv }: IndexedFile, file: string): Rows {
  // Wrap the bytes in a Buffer again, because a Buffer arrives in another thread as a plain Uint8Array.
  const bytes = Buffer.from(view.buffer, view.byteOffset, view.length);
  const read = csv === undefined ? (start: number) => parsed(lineAt(bytes, start)) : csvRowReader(bytes, csv, file);
  return { length: starts.length, at: (index) => read(starts[index] as number) };
}

/** Reads a JSON array, an object with one array in it, or JSON Lines with the wrong extension. */
function readJson(bytes: Buffer): FileContent {
  let value: unknown;
  try {
    value = parsed(bytes.toString());
  } catch (error) {
    const starts = attempt(() => indexJsonLines(bytes));
    if (starts !== undefined) return { bytes, starts };
    throw new Error(`the file is not JSON: ${withoutQuote(error)}. Correct it, or set the option format to 'csv' or 'jsonl'`, {
      cause: error,
    });
  }
  if (Array.isArray(value)) return { list: value };
  const lists = typeof value === 'object' && value !== null ? Object.values(value).filter(Array.isArray) : [];
  if (lists.length === 1) return { list: lists[0] as unknown[] };
  throw new Error(
    `the file must be a list of rows, or an object with one such list, not ${lists.length === 0 ? 'a single value' : 'several'}`,
  );
}

/** Checks every line, and returns the offsets of those that are not empty. */
function indexJsonLines(bytes: Buffer): Uint32Array {
  const starts = allocateIndex(bytes);
  let count = 0;
  for (let at = 0, line = 1; at < bytes.length; at = nextLine(bytes, at), line++) {
    const text = lineAt(bytes, at);
    if (text.trim() === '') continue;
    try {
      JSON.parse(text);
    } catch (error) {
      throw new Error(
        `line ${line} is not a single JSON value: ${withoutQuote(error)}. Write one whole JSON value on each line`,
        { cause: error },
      );
    }
    starts[count++] = at;
  }
  return starts.subarray(0, count);
}

function lineAt(bytes: Buffer, start: number): string {
  return bytes.toString('utf8', start, endOfLine(bytes, start));
}

/** Parses JSON. An integer that is too large for a number, such as a long id, is kept as text. */
function parsed(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown, context?: { readonly source?: string }) =>
    typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(context?.source ?? '') ? context?.source : value,
  );
}

/** Returns a JSON error's message without the text that V8 quotes, which may contain a password. */
function withoutQuote(error: unknown): string {
  return errorMessage(error).replace(
    /, (\.\.\.)?".* is not valid JSON$/s,
    ' (JSON has no comments, no NaN, and no comma before a closing bracket)',
  );
}
