// Values of a history in any notation: JSON, with conventions for what it lacks. A set is { '#set':
// [elements] }, a tagged value { '#tag': value }, and a keyword the text ':name'. A whole number
// that a double cannot hold is its digits and an 'N', as text.

/** Nesting limit, above that of any real history. A deeper value could overflow the stack. */
export const MAX_DEPTH = 256;

export interface SetValue {
  readonly '#set': readonly unknown[];
}

export function isSet(value: unknown): value is SetValue {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, '#set');
}

/** Elements of a list or set, as they were written; undefined for anything else. */
export function elementsOf(value: unknown): readonly unknown[] | undefined {
  return Array.isArray(value) ? value : isSet(value) ? value['#set'] : undefined;
}

/** Whether the value is not a list, set, map or nil. */
export function isScalar(value: unknown): boolean {
  return value !== null && value !== undefined && typeof value !== 'object';
}

/** Text that would look like another value without quotation marks. */
const NEEDS_QUOTES = /^(-?\d.*|true|false|null|["[{].*)$/s;

/** A unique name for a value that is a key: 1 is '1', and "1" is '"1"'. */
export function nameOf(value: unknown): string {
  if (typeof value === 'number') return String(value);
  if (typeof value !== 'string') return JSON.stringify(value);
  // Fast path: most names are keywords, or their first letter rules out true, false and null.
  const first = value.charCodeAt(0);
  if (first === 0x3a || (first >= 0x61 && first <= 0x7a && first !== 0x74 && first !== 0x66 && first !== 0x6e)) return value;
  return NEEDS_QUOTES.test(value) ? JSON.stringify(value) : value;
}

/** A key's display name, with strings in quotes. */
export function showName(name: string): string {
  return name.startsWith(':') || NEEDS_QUOTES.test(name) ? name : JSON.stringify(name);
}

/** The integer that a text such as `9007199254740993N` stands for, or undefined. */
export function largeNumberIn(text: string): bigint | undefined {
  return /^-?\d+N$/.test(text) ? BigInt(text.slice(0, -1)) : undefined;
}

/** A number if a double holds it exactly, else text. @param digits signed, without leading 0 */
export function wholeNumberOf(digits: string): number | string {
  const value = Number(digits);
  return Number.isSafeInteger(value) ? value : `${digits.replace('+', '')}N`;
}
