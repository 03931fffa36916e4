// Makes text from outside safe and short enough to print.

import { stripVTControlCharacters } from 'node:util';
import { hideSecrets } from './secrets.ts';

/** Control characters, and invisible ones that reorder or hide text. */
// oxlint-disable-next-line no-control-regex -- these are what it looks for
const UNSAFE = /[\u0000-\u001f\u007f-\u009f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

/** Returns the text on one line, without escapes and control characters. */
export function plain(text: string): string {
  // Most texts are safe already. Every escape begins with an unsafe character.
  if (text.search(UNSAFE) < 0) return text;
  return stripVTControlCharacters(text.replaceAll(/[\t\r\n]+/g, ' ')).replaceAll(UNSAFE, '');
}

/** Cuts the text to `width` characters and adds an ellipsis. */
export function fit(text: string, width: number): string {
  if (text.length <= width) return text;
  const kept = text.slice(0, Math.max(0, width - 1));
  // Do not split a surrogate pair.
  return `${/[\ud800-\udbff]$/.test(kept) ? kept.slice(0, -1) : kept}…`;
}

/** Hides secrets before `plain` and `fit`, because a secret that they have changed is no longer recognised. */
export function safeLine(text: string, width = Infinity): string {
  return fit(plain(hideSecrets(text)), width);
}

/** Hides secrets, and then keeps the first `length` characters. `mark` follows a text that was cut. */
export function excerpt(text: string, length: number, mark = ''): string {
  const shown = hideSecrets(text);
  return shown.length > length ? shown.slice(0, length).toWellFormed() + mark : shown;
}
