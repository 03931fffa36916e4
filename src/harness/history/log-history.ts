// Logs in which some lines are operations, as Jepsen writes them:
//   ... jepsen.util: 0  :invoke  :write  4
// or as maps in EDN or JSON.

import { errorMessage } from '../../runtime/error-message.ts';
import { EdnError, EdnReader } from './edn.ts';
import type { EventType, HistoryEvent } from './event.ts';
import { HistoryFormatError, MISMATCH } from './event.ts';
import { eventOf, NO_INDEX, NotAnEventError } from './foreign-event.ts';
import { parseJson } from './json.ts';
import { readLineBatches } from './lines.ts';
import type { HistorySource } from './source.ts';

/** Jepsen's etcd test of 2014, whose logs Porcupine keeps. */
const ETCD = /^INFO\s+jepsen\.util\s+-\s+/;
const WORDS = /(?:^|\s)(\d+|:(?!type\b)[\w-]+)\s+:(invoke|ok|fail|info)\s+:([^\s"]+)(?:\s+(.*))?$/;
/** A map with a type, which may be a record. */
const MAP = /(?:#[\w.]+)?\{(?=.*(?::type\s+:|"type"\s*:))/;

export function isLogLine(line: string): boolean {
  return WORDS.test(line) || MAP.test(line);
}

/** Ignores other lines. @throws HistoryFormatError for an operation that is cut off */
export async function* readLog(source: HistorySource, last: boolean): AsyncGenerator<readonly HistoryEvent[]> {
  for await (const batch of readLineBatches(source, last)) {
    const events: HistoryEvent[] = [];
    for (const { text, number } of batch) {
      try {
        const event = eventIn(text.trimEnd());
        if (event !== undefined) events.push(event);
      } catch (error) {
        if (error instanceof HistoryFormatError) throw error;
        throw new HistoryFormatError(source.name, number, text, errorMessage(error));
      }
    }
    yield events;
  }
}

function eventIn(line: string): HistoryEvent | undefined {
  const words = WORDS.exec(line);
  if (words !== null) return eventOfWords(words, ETCD.test(line));
  if (ETCD.test(line)) throw new NotAnEventError('not an operation');
  const map = MAP.exec(line);
  if (map === null) return undefined;
  const text = line.slice(map.index);
  const isJson = /^\{\s*"/.test(text);
  return eventOf(isJson ? parseJson(text.slice(0, text.lastIndexOf('}') + 1)) : new EdnReader(text).read());
}

function eventOfWords(words: RegExpExecArray, isEtcd: boolean): HistoryEvent {
  const [, who, type, f, rest] = words as unknown as [string, string, EventType, string, string | undefined];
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
    // Text after the value is for people.
    if (error instanceof EdnError) return [value, text];
    throw error;
  }
}

/** A `:fail` without an error is etcd's own answer. With one, it is the client's opinion. */
function etcdOutcome(type: EventType, f: string, error: string | undefined): { type: EventType; error?: string } {
  if (type === 'fail' && f === 'cas' && error === undefined) return { type, error: MISMATCH };
  if (type === 'fail' && f !== 'read' && error === 'timed-out') return { type: 'info', error };
  return error === undefined ? { type } : { type, error };
}
