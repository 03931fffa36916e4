// Translates the events of another tool's history into the functions and values that the checker of its model expects.

import type { HistoryEvent } from './event.ts';
import type { Workload } from './recognise.ts';
import { splitKey, type Keys } from './keys.ts';
import { isSteps } from './usage.ts';
import { elementsOf, isSet } from './value.ts';
import { is } from './verbs.ts';

/** The error for an event that contradicts the model or order of earlier events. */
export class MisfitError extends Error {
  override readonly name = 'MisfitError';
  readonly event: HistoryEvent;

  constructor(event: HistoryEvent, reason: string) {
    super(`event ${event.index}: ${reason}`);
    this.event = event;
  }
}

/**
 * Translates one event.
 * @throws MisfitError
 */
export function translate(event: HistoryEvent, { model, keys, functions }: Workload): HistoryEvent {
  if (typeof event.process !== 'number') return event;
  const f = functions.get(event.f);
  if (f === undefined) throw new MisfitError(event, `the function ${event.f} did not occur earlier in the history`);
  const keyed = keys === 'none' ? event : withKey(event, keys);
  if (f === event.f && (model === 'register' || model === 'register-map')) return keyed;
  if (model === 'counter' && f === 'subtract') return { ...keyed, f: 'add', value: -((keyed.value ?? 1) as number) };
  const value =
    keys !== 'none' && isSteps(keyed.value)
      ? keyed.value.map((step) => withinKey(step, keyed.key))
      : valueIn(model, event.f, keyed.value);
  return f === event.f && value === keyed.value ? keyed : { ...keyed, f, value };
}

/**
 * Prefixes the key of a transaction's step with the name of the object that the transaction works on. Independent objects share
 * one history, and their keys must not collide.
 */
function withinKey([f, ...[key, value]]: readonly unknown[], object: string | undefined): unknown[] {
  return [f, [object, key], value];
}

function withKey(event: HistoryEvent, keys: Keys): HistoryEvent {
  const { index, process, type, f, timeNs, error } = event;
  const parts = splitKey(keys, event);
  // A failed operation may carry no value. Key and argument are then those of its invocation.
  if (parts !== undefined) {
    const keyed = { index, process, type, f, key: parts[0], value: parts[1], timeNs };
    return error === undefined ? keyed : { ...keyed, error };
  }
  if (type !== 'ok') return { ...event, value: null };
  if (keys === 'asked' || keys === 'bare') return event;
  throw new MisfitError(event, `the event's value names no key, unlike earlier values: ${JSON.stringify(event.value)}`);
}

function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isSet(value);
}

function valueIn(model: Workload['model'], f: string, value: unknown): unknown {
  switch (model) {
    case 'set':
    case 'append':
      return is('read', f) ? (elementsOf(value) ?? value) : value;
    case 'counter':
      // An increment by one may leave out its value.
      return is('read', f) ? value : (value ?? 1);
    case 'bank':
      return !is('read', f) && isMap(value) ? withoutColons(value) : value;
    case 'rw-register':
      if (f !== 'txn' && value === null) return [];
      return isMap(value) ? Object.entries(value).map(([key, each]) => [is('read', f) ? 'r' : 'w', key, each]) : value;
    default:
      return value;
  }
}

function withoutColons(map: Record<string, unknown>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(map).map(([name, value]) => [name.replace(/^:/, ''), value]));
}
