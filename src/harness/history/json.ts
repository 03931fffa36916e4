// Parses JSON without losing digits of large integers.

import { MAX_DEPTH, wholeNumberOf } from './value.ts';

const WHOLE = /^-?\d+$/;
/** Fields with times. They may lose their last digits, because they are only for display. */
const TIMES: ReadonlySet<string> = new Set(['timeNs', 'time']);

export class NestingError extends Error {
  override readonly name = 'NestingError';
}

/**
 * Like JSON.parse, but whole numbers beyond a double become text, as value.ts describes.
 * @throws SyntaxError, NestingError
 */
export function parseJson(text: string): unknown {
  const parsed: unknown = JSON.parse(text);
  if (isExact(parsed, 1)) return parsed;
  const revive = (key: string, value: unknown, { source = '' }: { readonly source?: string }) =>
    typeof value === 'number' && WHOLE.test(source) && !TIMES.has(key) ? wholeNumberOf(source) : value;
  return JSON.parse(text, revive as (key: string, value: unknown) => unknown);
}

/** Whether JSON.parse has kept all digits of every number in the value. It visits all nested values. @throws NestingError */
function isExact(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return value <= Number.MAX_SAFE_INTEGER && value >= Number.MIN_SAFE_INTEGER;
  if (typeof value !== 'object' || value === null) return true;
  if (depth > MAX_DEPTH) throw new NestingError(`a value is nested deeper than ${MAX_DEPTH} levels`);
  let areAll = true;
  if (Array.isArray(value)) {
    for (const part of value) if (!isExact(part, depth + 1)) areAll = false;
    return areAll;
  }
  for (const key in value) {
    const part = (value as Record<string, unknown>)[key];
    // Skip strings without a recursive call, for speed. Most parts of an event are strings and small numbers.
    if (typeof part !== 'string' && !isExact(part, depth + 1) && !TIMES.has(key)) areAll = false;
  }
  return areAll;
}
