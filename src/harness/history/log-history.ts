// Reads histories from logs in which only some lines are operations. An operation is a map in EDN or JSON, or a line of words as
// Jepsen writes it: `... jepsen.util: 0 :invoke :write 4`.

import { stripVTControlCharacters } from 'node:util';
import { errorMessage } from '../../runtime/error-message.ts';
import { EdnError, EdnReader } from './edn.ts';
import type { EventType, HistoryEvent } from './event.ts';
import { HistoryFormatError, mentionsHeader, MISMATCH, MISPLACED_HEADER } from './event.ts';
import { eventOf, NO_INDEX, NotAnEventError } from './foreign-event.ts';
import { parseJson } from './json.ts';
import type { Line } from './lines.ts';
import { readLineBatches } from './lines.ts';
import type { SkippedLines } from './skipped-lines.ts';
import type { HistorySource } from './source.ts';

/** Matches the log lines of Jepsen's etcd test of 2014, which Porcupine uses as test data. */
const ETCD = /^INFO\s+jepsen\.util\s+-\s+/;
const WORDS = /(?:^|\s)(\d+|:(?!type\b)[\w-]+)\s+:(invoke|ok|fail|info)\s+:([^\s"]+)(?:\s+(.*))?$/s;
const TYPE_FIELD = /:type\s+:|"type"\s*:/;
/** Matches the beginning of a map, with or without the tag of a Clojure record. */
const MAP = /(?:#[\w.]{1,200})?\{/;

/** Match a fragment of an operation: as a line of words (0 :invoke :write 4), and as a map of any notation. */
const PART_OF_WORDS = /(?<!type\s{1,9}):(invoke|ok|fail|info)\s+:[a-z]/;
const PART_OF_MAP = /[:/"'{]type\\?["']?[\s:]{1,9}\\?["']?:?(invoke|ok|fail|info)\b/i;
/** Matches an operation that is written as words (0 :invoke :write 4) and ends before the function's name. */
const CUT_WORDS = /(^|\s)\d+\s+:(i|in|inv|invo|invok|invoke|o|ok|f|fa|fai|fail|inf|info)?(\s+:)?$/;
/** Matches a second operation on the same line, before any string or map in which it could be quoted. */
const JOINED = /^[^"{]*\d\s+:(invoke|ok|fail|info)\s+:[a-z]/;
const OPEN_MAP = /\{\s*[":][^{}]*$/;

export function mentionsOperation(line: string): boolean {
  return PART_OF_MAP.test(line) || PART_OF_WORDS.test(line) || WORDS.test(line);
}

/**
 * Skips the lines that are not operations, and reports them to `skipped`.
 * @throws HistoryFormatError for a line that may be a damaged operation. If that line were skipped, a wrong result would count as
 * a missing one.
 */
export async function* readLog(source: HistorySource, skipped: SkippedLines): AsyncGenerator<readonly HistoryEvent[]> {
  // How the log writes its operations. A log with lines of words may also contain multi-line maps, because Jepsen prints its test
  // and its analysis.
  let notation: 'words' | 'maps' | undefined;
  /**
   * The first line with a fragment of a map. That line is an error, unless the log turns out to write its operations as lines of
   * words (0 :invoke :write 4).
   */
  let suspect: Line | undefined;
  for await (const batch of readLineBatches(source)) {
    const events: HistoryEvent[] = [];
    for (const line of batch) {
      try {
        const text = stripVTControlCharacters(line.text).trim();
        if (text === '') continue;
        if (mentionsHeader(text)) throw new NotAnEventError(MISPLACED_HEADER);
        if (text.includes('\0'))
          throw new NotAnEventError('the line contains zero bytes: a part of the log is lost, or in another encoding');
        const words = WORDS.exec(text);
        const event = words === null ? eventOfMap(text) : eventOfWords(words, ETCD.test(text), line.terminated);
        if (event !== undefined) {
          notation ??= words === null ? 'maps' : 'words';
          events.push(event);
        } else if (mayBeWords(text) || (notation === 'maps' && mayBeMap(text))) throw new NotAnEventError(DAMAGED);
        else {
          if (notation === undefined && PART_OF_MAP.test(text)) suspect ??= line;
          skipped.add(line);
        }
      } catch (error) {
        throw new HistoryFormatError(source.name, line.number, line.text, errorMessage(error));
      }
    }
    yield events;
  }
  if (suspect !== undefined && notation !== 'words')
    throw new HistoryFormatError(source.name, suspect.number, suspect.text, DAMAGED);
}

const DAMAGED = 'the line has only a part of an operation; write each operation on one line';
const SEVERAL = 'the line has several operations; write each on a line of its own';

function mayBeWords(line: string): boolean {
  return ETCD.test(line) || PART_OF_WORDS.test(line) || CUT_WORDS.test(line);
}

function mayBeMap(line: string): boolean {
  return PART_OF_MAP.test(line) || OPEN_MAP.test(line);
}

function eventOfMap(line: string): HistoryEvent | undefined {
  const map = MAP.exec(line);
  const text = map === null ? '' : line.slice(map.index);
  if (!TYPE_FIELD.test(text)) return undefined;
  const isJson = /^\{\s*"/.test(text);
  const reader = new EdnReader(text);
  const value = isJson ? parseJson(text.slice(0, text.lastIndexOf('}') + 1)) : reader.read();
  const rest = text.slice(isJson ? text.lastIndexOf('}') + 1 : reader.position);
  if (mayBeWords(rest) || mayBeMap(rest)) throw new NotAnEventError(SEVERAL);
  return eventOf(value);
}

function eventOfWords(words: RegExpExecArray, isEtcd: boolean, isTerminated: boolean): HistoryEvent {
  const [, who, type, f, rest] = words as unknown as [string, string, EventType, string, string | undefined];
  if (rest === undefined && !isTerminated) throw new NotAnEventError('the last line is cut off');
  if (JOINED.test(rest ?? '')) throw new NotAnEventError(SEVERAL);
  const [value, error] = valuesIn(rest ?? '', type);
  return {
    index: NO_INDEX,
    process: who.startsWith(':') ? who.slice(1) : Number(who),
    ...(isEtcd ? etcdOutcome(type, f, error) : { type, ...(error !== undefined && { error }) }),
    f,
    value,
    timeNs: Number.NaN,
  };
}

/** Parses value and error. In a `fail` or `info`, a keyword in place of the value is the error. */
function valuesIn(text: string, type: EventType): [value: unknown, error: string | undefined] {
  const reader = new EdnReader(text);
  if (reader.next() === undefined) return [null, undefined];
  const value = reader.read();
  if ((type === 'fail' || type === 'info') && typeof value === 'string' && value.startsWith(':')) return [null, value.slice(1)];
  if (reader.next() === undefined) return [value, undefined];
  try {
    const error = reader.read();
    return [value, typeof error === 'string' ? error : JSON.stringify(error)];
  } catch (error) {
    // Text after the value that is not EDN is a plain error message.
    if (error instanceof EdnError) return [value, text];
    throw error;
  }
}

/**
 * Interprets an outcome in the etcd log. A `:fail` without an error is etcd's own response. With an error, the `:fail` is only
 * the client's guess.
 */
function etcdOutcome(type: EventType, f: string, error: string | undefined): { type: EventType; error?: string } {
  if (type === 'fail' && f === 'cas' && error === undefined) return { type, error: MISMATCH };
  if (type === 'fail' && f !== 'read' && error === 'timed-out') return { type: 'info', error };
  return error === undefined ? { type } : { type, error };
}
