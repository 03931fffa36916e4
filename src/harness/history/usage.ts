// Summarises the shapes of the arguments and results of a history's functions.

import type { HistoryEvent } from './event.ts';
import { isSet } from './value.ts';

export type Shape = 'nil' | 'number' | 'text' | 'list' | 'set' | 'map' | 'steps';

export interface Usage {
  /** Shapes of the arguments, except nil. */
  readonly given: ReadonlySet<Shape>;
  readonly answered: ReadonlySet<Shape>;
  /** Sample arguments and results, up to 100 of each. */
  readonly someGiven: readonly unknown[];
  readonly someAnswered: readonly unknown[];
}

/** Names of a transaction's steps, as Jepsen, Elle and Knossos write them. */
const STEP = /^:?(r|w|append|read|write)$/;

/** The value of a transaction: [[:r key value] [:append key element] ...]. */
export function isSteps(value: unknown): value is readonly (readonly unknown[])[] {
  const isStep = (step: unknown) =>
    Array.isArray(step) && step.length >= 2 && step.length <= 3 && typeof step[0] === 'string' && STEP.test(step[0]);
  return Array.isArray(value) && value.length > 0 && value.every(isStep);
}

export function isPair(value: unknown): value is readonly [unknown, unknown] {
  // A transaction of two steps is not a pair. The test of `value[0]` only avoids calling `isSteps`, for speed.
  return Array.isArray(value) && value.length === 2 && !(Array.isArray(value[0]) && isSteps(value));
}

function shapeOf(value: unknown): Shape {
  if (value === null || value === undefined) return 'nil';
  if (typeof value === 'number') return 'number';
  if (typeof value !== 'object') return 'text';
  if (isSteps(value)) return 'steps';
  if (Array.isArray(value)) return 'list';
  return isSet(value) ? 'set' : 'map';
}

/**
 * Summarises the arguments and results of each function. Only events of clients count.
 * @param valueOf removes the key from a value
 */
export function usagesOf(events: readonly HistoryEvent[], valueOf: (event: HistoryEvent) => unknown): Map<string, Usage> {
  const usages = new Map<string, { given: Set<Shape>; answered: Set<Shape>; someGiven: unknown[]; someAnswered: unknown[] }>();
  for (const event of events) {
    if (typeof event.process !== 'number') continue;
    const usage = usages.getOrInsertComputed(event.f, () => ({
      given: new Set(),
      answered: new Set(),
      someGiven: [],
      someAnswered: [],
    }));
    if (event.type !== 'invoke' && event.type !== 'ok') continue;
    const value = valueOf(event);
    if (value === null || value === undefined) continue;
    const [shapes, some] = event.type === 'invoke' ? [usage.given, usage.someGiven] : [usage.answered, usage.someAnswered];
    if (some.length < 100) some.push(value);
    shapes.add(shapeOf(value));
  }
  return usages;
}

/** Formats the usages for a message, such as 'add (number), read (nil -> list)'. */
export function describeUsages(usages: ReadonlyMap<string, Usage>): string {
  const shapes = (some: ReadonlySet<Shape>) => (some.size === 0 ? 'nil' : [...some].join(' or '));
  const described = [...usages].slice(0, 8).map(([f, { given, answered }]) => {
    const same = shapes(given) === shapes(answered) || answered.size === 0;
    return `${f || '(no :f)'} (${shapes(given)}${same ? '' : ` -> ${shapes(answered)}`})`;
  });
  return `${described.join(', ')}${usages.size > 8 ? `, and ${usages.size - 8} more` : ''}`;
}
