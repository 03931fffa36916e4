// Turns the text of a block into lines for the terminal.

import { plain } from '../../../../runtime/plain-text.ts';
import type { Tone } from './block.ts';
import { type Phrase, isSeries, plainText } from './phrase.ts';
import { type Paint, type Style, hang } from './text.ts';

export function wrapAfter(lead: string, text: Phrase, width: number): string[] {
  return isSeries(text) ? hang(lead, text.series.map(safeText), width, text.separator) : hang(lead, safeText(text), width);
}

/** Removes escapes and control characters, so that a result cannot control the terminal. */
export function safeText(text: Phrase): string {
  return plain(plainText(text));
}

export function paintWith(tone: Tone | undefined, style: Style): Paint {
  return tone === undefined ? (text) => text : style[tone];
}
