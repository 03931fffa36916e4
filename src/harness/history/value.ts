// Represents the values of a history as JSON, whatever the file's notation. A set is { '#set': [elements] }, a tagged value is {
// '#tag': value }, and a keyword is the text ':name'. An integer that a double cannot hold is text: its digits and an 'N'.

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

/** Matches text that would look like a number, a boolean, null or JSON without quotation marks. */
const NEEDS_QUOTES = /^(-?\d.*|true|false|null|["[{].*)$/s;

/** Returns a unique name for a value that is used as a key. The number 1 becomes '1', and the string "1" becomes '"1"'. */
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

/**
 * Returns the integer as a number if a double holds it exactly, and otherwise as text.
 * @param digits signed, without leading 0
 */
export function wholeNumberOf(digits: string): number | string {
  const value = Number(digits);
  return Number.isSafeInteger(value) ? value : `${digits.replace('+', '')}N`;
}
