// Limits the length of text that comes from a system under test or from a user's function.

import { inspect } from 'node:util';

/** Maximum lengths in characters. */
export const LONGEST = { message: 1_000, stack: 4_000, code: 100, name: 200 } as const;

const NOTE = /… \(\d+ more characters\)$/;
const LONGEST_NOTE = 40;

/**
 * Returns the beginning of a long text, with a note that says how many characters were dropped. A text that already has such a
 * note is not cut again.
 */
export function cut(text: string, kind: keyof typeof LONGEST): string {
  const longest = LONGEST[kind];
  if (text.length <= longest || (text.length <= longest + LONGEST_NOTE && NOTE.test(text))) return text;
  // Copy the text, because a slice would keep the whole original in memory. Copying also replaces a surrogate pair that was cut
  // in half.
  return `${Buffer.from(text.slice(0, longest)).toString()}… (${text.length - longest} more characters)`;
}

/** Like `cut`, for fields that a client in plain JavaScript may leave out or fill with anything. */
export function cutIfAny(text: unknown, kind: keyof typeof LONGEST): string | undefined {
  if (text === undefined) return undefined;
  return cut(typeof text === 'string' ? text : inspect(text), kind);
}
