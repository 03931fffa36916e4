// Reads a text file line by line, without holding it in memory.

import { StringDecoder } from 'node:string_decoder';
import { MAX_HEAP_BYTES } from './budget.ts';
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

/**
 * Limit on the length of a line. It is high, because the final read of a large set is one line. Parsed text can take 30 times its
 * size, so a small heap lowers the limit.
 */
export const MAX_LINE_CHARACTERS = Math.floor(Math.min(128 * 1024 * 1024, MAX_HEAP_BYTES / 14));

/**
 * Returns the message for text that exceeds the limit.
 * @param what its subject, such as 'the line'
 */
export function tooLong(what: string, most = MAX_LINE_CHARACTERS): string {
  return `${what} is longer than ${most.toLocaleString('en-US')} characters`;
}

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
    if (rest.length > MAX_LINE_CHARACTERS)
      throw new HistoryFormatError(name, number + 1, rest.slice(0, 300), tooLong('the line'));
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
