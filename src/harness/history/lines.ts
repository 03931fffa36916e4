// Reads a text file line by line, without holding it in memory.

import { StringDecoder } from 'node:string_decoder';
import { HistoryFormatError } from './event.ts';
import type { HistorySource } from './source.ts';
import { sourceOf } from './source.ts';

export interface Line {
  readonly text: string;
  /** Line number, from 1. */
  readonly number: number;
  /** False for a last line without a newline, which its writer did not finish. */
  readonly terminated: boolean;
}

/** The final read of a large set is one line. The limit is for files that are not text. */
const MAX_LINE_CHARACTERS = 128 * 1024 * 1024;

/**
 * Yields one batch per chunk. @throws HistoryFormatError for a line that is too long
 * @param last see HistorySource.chunks
 */
export async function* readLineBatches(source: string | HistorySource, last = false): AsyncGenerator<Line[]> {
  const from = typeof source === 'string' ? sourceOf(source) : source;
  const { name } = from;
  const decoder = new StringDecoder('utf8');
  let rest = '';
  let number = 0;
  for await (const chunk of from.chunks(last)) {
    const parts = decoder.write(chunk).split('\n');
    parts[0] = rest + parts[0];
    rest = parts.pop() as string;
    if (rest.length > MAX_LINE_CHARACTERS) throw new HistoryFormatError(name, number + 1, rest.slice(0, 300), 'line too long');
    const batch = parts.map((text) => ({
      text: text.endsWith('\r') ? text.slice(0, -1) : text,
      number: ++number,
      terminated: true,
    }));
    if (batch.length > 0) yield batch;
  }
  rest += decoder.end();
  if (rest !== '') yield [{ text: rest, number: number + 1, terminated: false }];
}

/** The first line that is not blank, without indentation, and the others that were read with it. */
export interface Beginning {
  readonly first: Line;
  readonly others: readonly Line[];
}

/** Undefined if all lines are blank. */
export async function beginningOf(source: HistorySource): Promise<Beginning | undefined> {
  for await (const batch of readLineBatches(source)) {
    const at = batch.findIndex(({ text }) => text.trim() !== '');
    const line = batch[at];
    if (line === undefined) continue;
    return { first: { ...line, text: line.text.trimStart() }, others: batch.slice(at + 1) };
  }
  return undefined;
}
