// Finds the key inside the values of another tool's history. The key says which of several objects an operation works on.

import type { HistoryEvent } from './event.ts';
import { isPair } from './usage.ts';
import { isScalar, isSet, nameOf } from './value.ts';
import { is } from './verbs.ts';

/**
 * The ways in which values name a key.
 * - tuples: every value is [key value], as jepsen.independent makes them.
 * - bare: the same, but reads return the value alone.
 * - asked: reads are given the key alone, and return either form.
 * - maps: every value is { key, value }, or { key, from, to }.
 * - none: values name no key.
 */
export type Keys = 'none' | 'tuples' | 'bare' | 'asked' | 'maps';

/** Detects how values name their key. All invocations must agree. */
export function keysIn(events: readonly HistoryEvent[]): Keys {
  const invocations = events.filter(({ process, type }) => typeof process === 'number' && type === 'invoke');
  if (invocations.length === 0) return 'none';
  if (invocations.every(({ value }) => partsOf(value) !== undefined)) return 'maps';
  if (invocations.every(isTuple)) {
    const isAsked = invocations.every((event) => !isRead(event) || (event.value as readonly unknown[])[1] === null);
    return isAsked && events.some(isBareAnswer) ? 'bare' : 'tuples';
  }
  const [reads, others] = [invocations.filter(isRead), invocations.filter((event) => !isRead(event))];
  const isAsked = reads.length > 0 && others.length > 0 && reads.every(({ value }) => isScalar(value)) && others.every(isTuple);
  return isAsked ? 'asked' : 'none';
}

function isRead({ f }: HistoryEvent): boolean {
  return is('read', f);
}

function isBareAnswer(event: HistoryEvent): boolean {
  const { process, type, value } = event;
  return typeof process === 'number' && type === 'ok' && isRead(event) && value !== null && !isPair(value);
}

function isTuple({ f, value }: HistoryEvent): boolean {
  if (!isPair(value) || value[0] === null || (typeof value[0] === 'object' && !Array.isArray(value[0]))) return false;
  // A compare-and-set without a key also has a pair, [from, to]. With a key, the second element is that pair.
  return !is('cas', f) || isPair(value[1]);
}

/** Splits an event's value into its key and the rest. Returns undefined if the value has no key. */
export function splitKey(keys: Keys, { type, f, value }: HistoryEvent): readonly [key: string, value: unknown] | undefined {
  if (keys === 'none') return undefined;
  if (keys === 'maps') return partsOf(value);
  if (keys === 'bare' && type === 'ok' && is('read', f)) return undefined;
  if (isPair(value)) return [nameOf(value[0]), value[1]];
  return keys === 'asked' && type === 'invoke' && is('read', f) ? [nameOf(value), null] : undefined;
}

function partsOf(value: unknown): readonly [key: string, value: unknown] | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || isSet(value)) return undefined;
  const { key, ...others } = Object.fromEntries(Object.entries(value).map(([name, part]) => [name.replace(/^:/, ''), part]));
  if (key === undefined || key === null) return undefined;
  const names = Object.keys(others).sort().join(' ');
  if (names === '' || names === 'value') return [nameOf(key), others['value'] ?? null];
  if (names === 'from to') return [nameOf(key), [others['from'], others['to']]];
  return names === 'new old' ? [nameOf(key), [others['old'], others['new']]] : undefined;
}
