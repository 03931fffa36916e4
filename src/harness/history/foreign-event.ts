// Converts an event that another tool recorded: a map with process, type, f and value, like
// Jepsen's.

import type { EventType, HistoryEvent } from './event.ts';
import { MISPLACED_HEADER } from './event.ts';
import { largeNumberIn, nameOf } from './value.ts';

/** Placeholder process for an event that names no process. The placeholder is valid only in a history without any invocation. */
const NO_PROCESS = Number.NaN;

/**
 * Placeholder function for an event that names no function. For example, a transaction needs none, because its steps say what it
 * does.
 */
export const NO_FUNCTION = '';

export class NotAnEventError extends Error {
  override readonly name = 'NotAnEventError';
}

export const NO_INDEX = Number.NaN;

/**
 * Converts a map to an event.
 * @param form a map with text (JSON) or keywords (EDN) as keys
 * @throws NotAnEventError
 */
export function eventOf(form: unknown): HistoryEvent {
  if (typeof form !== 'object' || form === null || Array.isArray(form)) throw new NotAnEventError('an operation must be a map');
  const map = form as Record<string, unknown>;
  // The fields are listed one by one for speed, because this runs for every event of a long history.
  if (':type' in map) {
    return made(map[':index'], map[':process'], map[':type'], map[':f'], map[':value'], map[':time'], map[':key'], map[':error']);
  }
  if (!('type' in map)) {
    if (map['windtunnel'] === 'history') throw new NotAnEventError(MISPLACED_HEADER);
    const names = Object.keys(map);
    // Unwrap a record such as #jepsen.history.Op{...}, which Jepsen prints since 0.3.
    if (names.length === 1 && names[0]?.startsWith('#') === true) return eventOf(map[names[0]]);
    const plain = Object.fromEntries(names.map((name) => [plainName(name), map[name]]));
    if ('type' in plain) return eventOf(plain);
  }
  // Some tools use other names for two of the fields, such as `client` for `process`.
  return made(
    map['index'],
    map['process'] ?? map['client'],
    map['type'],
    map['f'] ?? map['op'],
    map['value'],
    map['timeNs'] ?? map['time'],
    map['key'],
    map['error'],
  );
}

/** A field's name without namespace, in lower case: Go's `Type` becomes `type`. */
function plainName(name: string): string {
  const plain = name.replace(/^:?(.*\/)?/, '');
  return /[a-z]/.test(plain) ? plain.charAt(0).toLowerCase() + plain.slice(1) : plain.toLowerCase();
}

function made(
  index: unknown,
  process: unknown,
  type: unknown,
  f: unknown,
  value: unknown,
  time: unknown,
  key: unknown,
  error: unknown,
): HistoryEvent {
  const event: { -readonly [field in keyof HistoryEvent]: HistoryEvent[field] } = {
    index: typeof index === 'number' ? index : NO_INDEX,
    process: processOf(process),
    type: typeOf(type),
    f: functionOf(f),
    value: value ?? null,
    timeNs: timeOf(time),
  };
  if (key !== undefined && key !== null) event.key = nameOf(key);
  if (error !== undefined && error !== null) event.error = typeof error === 'string' ? error : JSON.stringify(error);
  return event;
}

function processOf(value: unknown): number | string {
  if (typeof value === 'number') return value;
  if (value === undefined || value === null) return NO_PROCESS;
  if (typeof value !== 'string' || value === '') throw new NotAnEventError('an operation needs :process, a number or a name');
  return /^\d+$/.test(value) ? Number(value) : withoutColon(value);
}

const TYPES = new Map<unknown, EventType>(
  (['invoke', 'ok', 'fail', 'info'] as const).flatMap((type) => [
    [type, type],
    [`:${type}`, type],
  ]),
);

function typeOf(value: unknown): EventType {
  const type = TYPES.get(value) ?? TYPES.get(String(value).toLowerCase());
  if (type !== undefined) return type;
  if (value === undefined) throw new NotAnEventError('an operation needs :type, which is :invoke, :ok, :fail or :info');
  throw new NotAnEventError(`:type must be :invoke, :ok, :fail or :info, not ${JSON.stringify(value).slice(0, 100)}`);
}

/** Cache of function names without their colon. Histories repeat a few of them millions of times. */
const FUNCTIONS = new Map<string, string>();

function functionOf(value: unknown): string {
  const known = FUNCTIONS.get(value as string);
  if (known !== undefined) return known;
  if (value === undefined || value === null) return NO_FUNCTION;
  if (typeof value !== 'string' || value === '') throw new NotAnEventError('an operation needs :f, the name of its function');
  const name = withoutColon(value);
  if (FUNCTIONS.size < 1_000) FUNCTIONS.set(value, name);
  return name;
}

function withoutColon(name: string): string {
  return name.startsWith(':') ? name.slice(1) : name;
}

function timeOf(value: unknown): number {
  if (typeof value === 'number') return value;
  // Losing digits is fine here. Wall-clock nanoseconds exceed 2^53, but times are only for display.
  return Number((typeof value === 'string' ? largeNumberIn(value) : undefined) ?? Number.NaN);
}
