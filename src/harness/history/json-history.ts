// Reads JSON histories of other tools: one operation per line, one array, or pretty-printed objects as from `jq`.

import { errorMessage } from '../../runtime/error-message.ts';
import type { HistoryEvent } from './event.ts';
import { HistoryFormatError } from './event.ts';
import { eventOf, NotAnEventError } from './foreign-event.ts';
import { NestingError, parseJson } from './json.ts';
import type { Line } from './lines.ts';
import { MAX_LINE_CHARACTERS, readLineBatches, tooLong } from './lines.ts';
import type { HistorySource } from './source.ts';

/**
 * Reads one operation per line.
 * @throws HistoryFormatError with the line
 */
export async function* readJsonLines(source: HistorySource): AsyncGenerator<readonly HistoryEvent[]> {
  for await (const batch of readLineBatches(source)) {
    yield batch.filter(({ text }) => text.trim() !== '').map((line) => eventAt(source.name, line));
  }
}

const TOKEN = /"[^"\\]*(?:\\[^][^"\\]*)*"|[{}]/g;

/** Size limit for objects that are not one per line, which are read as one string. V8 allows 512 million characters. */
const MAX_TEXT_BYTES = Math.min(500_000_000, 4 * MAX_LINE_CHARACTERS);
const BATCH_EVENTS = 1_000;

/** Reads an array, or objects that are not one per line. @throws HistoryFormatError */
export async function* readJsonObjects(source: HistorySource): AsyncGenerator<readonly HistoryEvent[]> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of source.chunks()) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes <= MAX_TEXT_BYTES) continue;
    const reason = `${tooLong('the JSON', MAX_TEXT_BYTES)}; write one operation a line`;
    throw new HistoryFormatError(source.name, 1, String(chunks[0]), reason);
  }
  const text = Buffer.concat(chunks.splice(0)).toString('utf8');
  let events: HistoryEvent[] = [];
  let number = 1;
  let end = 0;
  /** Checks the text between two objects, and counts its lines. */
  const pass = (to: number, allowed: RegExp) => {
    const between = text.slice(end, to);
    if (!allowed.test(between))
      throw new HistoryFormatError(
        source.name,
        number,
        between.trim(),
        'expected an operation as a JSON object, but found other text',
      );
    number += linesIn(between);
  };
  for (const [begin, behind] of objectsIn(text)) {
    pass(begin, end === 0 ? /^[\s[]*$/ : /^[\s,]*$/);
    const line = { text: text.slice(begin, behind), number, terminated: text[behind - 1] === '}' };
    if (line.text.length > MAX_LINE_CHARACTERS)
      throw new HistoryFormatError(source.name, number, line.text, tooLong('an operation'));
    events.push(eventAt(source.name, line));
    number += linesIn(line.text);
    end = behind;
    if (events.length < BATCH_EVENTS) continue;
    source.budget.check();
    yield events;
    events = [];
  }
  pass(text.length, text.trimStart().startsWith('[') ? /^[\s,]*\]\s*$/ : /^[\s,]*$/);
  yield events;
}

function linesIn(text: string): number {
  let lines = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lines++;
  return lines;
}

/** Yields the offsets at which the outermost JSON objects begin and end. The last object may be cut off. */
function* objectsIn(text: string): Generator<readonly [begin: number, end: number]> {
  let depth = 0;
  let begin = 0;
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (token === '{' && depth++ === 0) begin = index;
    else if (token === '}' && --depth === 0) yield [begin, index + 1];
  }
  if (depth > 0) yield [begin, text.length];
}

function parse(name: string, line: Line): unknown {
  try {
    return parseJson(line.text);
  } catch (error) {
    if (error instanceof NestingError) throw new HistoryFormatError(name, line.number, line.text, error.message);
    const reason = line.terminated ? `not JSON (${errorMessage(error)})` : 'the last line is cut off';
    throw new HistoryFormatError(name, line.number, line.text, reason);
  }
}

function eventAt(name: string, line: Line): HistoryEvent {
  try {
    return eventOf(parse(name, line));
  } catch (error) {
    if (!(error instanceof NotAnEventError)) throw error;
    throw new HistoryFormatError(name, line.number, line.text, error.message);
  }
}
