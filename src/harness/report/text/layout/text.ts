// Text for terminals: colours, wrapping and tables.

import { stripVTControlCharacters } from 'node:util';
import type * as StringWidth from 'string-width';
import { fit, plain } from '../../../../runtime/plain-text.ts';
import { sum } from '../../../../runtime/sum.ts';
import { onDemand } from '../../../../runtime/on-demand.ts';

const LINES = ['explanation', 'statusReason', 'example'];

/**
 * Copies a value and makes all its texts `plain`, so that a name cannot control the terminal. Keeps
 * the line breaks of `explanation`, `statusReason` and `example`.
 */
export function plainDeep<T>(value: T, key = ''): T {
  if (typeof value === 'string') return (LINES.includes(key) ? value.split(/\r?\n/).map(plain).join('\n') : plain(value)) as T;
  if (Array.isArray(value)) return value.map((item: unknown) => plainDeep(item)) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [plain(name), plainDeep(item as unknown, name)])) as T;
}

export type Paint = (text: string) => string;

/** Colours by meaning. */
export interface Style {
  readonly strong: Paint;
  readonly faint: Paint;
  readonly good: Paint;
  readonly bad: Paint;
  readonly doubtful: Paint;
  /** Style for warnings that readers must not miss. */
  readonly alarm: Paint;
}

const identity: Paint = (text) => text;
const NO_COLOUR: Style = {
  strong: identity,
  faint: identity,
  good: identity,
  bad: identity,
  doubtful: identity,
  alarm: identity,
};
const COLOUR: Style = {
  strong: sgr('1', '22'),
  faint: sgr('2', '22'),
  good: sgr('32', '39'),
  bad: sgr('31', '39'),
  doubtful: sgr('33', '39'),
  alarm: sgr('1;41;97', '22;49;39'),
};

/** Returns the style with or without colours. Colours come from the terminal's own palette. */
export function styleOf(colour: boolean): Style {
  return colour ? COLOUR : NO_COLOUR;
}

export interface TextOptions {
  readonly colour: boolean;
  /** Columns of the terminal. Limited to 72 to 140. */
  readonly width: number;
}

export function layoutOf({ colour, width }: TextOptions): { readonly style: Style; readonly width: number } {
  return { style: styleOf(colour), width: Math.min(140, Math.max(72, Math.floor(width))) };
}

/** Returns a horizontal line with a title. */
export function rule(name: string, style: Style, width: number): string {
  const shown = fitWidth(name, width - 8);
  return `${style.faint('──')} ${style.strong(shown)} ${style.faint('─'.repeat(Math.max(2, width - shownLength(shown) - 4)))}`;
}

function sgr(on: string, off: string): Paint {
  return (text) => (text === '' ? '' : `\u001b[${on}m${text}\u001b[${off}m`);
}

/**
 * Shortens texts to `width`, and keeps them distinct. If truncating would make two texts equal, a part that they share is removed
 * instead of their ends.
 */
export function fitDistinct(texts: readonly string[], width: number): Map<string, string> {
  const shown = new Map(texts.map((text) => [text, fitWidth(text, width)]));
  const separate = (all: readonly string[]) => {
    for (const alike of Map.groupBy(all, (text) => shown.get(text)).values()) {
      const [first = ''] = alike;
      if (alike.length === 1) continue;
      let shared = 0;
      while (alike.every((text) => text[shared] === first[shared])) shared++;
      for (const text of alike) {
        const head = fitWidth(text, Math.ceil(width / 3));
        const room = width - measure(head);
        // Show the position at which the texts differ, and as much of the text before it as fits.
        const from = Math.min(shared, Math.max(...alike.map(({ length }) => length)) - room);
        shown.set(text, head + fitWidth(text.slice(from).toWellFormed(), room));
      }
      if (new Set(alike.map((text) => shown.get(text))).size > 1) separate(alike);
    }
  };
  separate([...shown.keys()]);
  // Append '#1', '#2' and so on to the texts that are still equal.
  for (const alike of Map.groupBy(shown.keys(), (text) => shown.get(text)).values())
    for (const [at, text] of alike.length === 1 ? [] : alike.entries())
      shown.set(text, `${fitWidth(shown.get(text) ?? '', width - `#${at + 1}`.length)}#${at + 1}`);
  return shown;
}

/** Breaks lines between words if possible. */
export function wrap(text: string, width: number): string[] {
  return fill(text.split(/\s+/), width);
}

/** Joins facts with `separator`, such as ' ·', and breaks lines between facts if possible. */
export function wrapFacts(facts: readonly string[], separator: string, width: number): string[] {
  const pieces = facts.map((fact, at) => (at === facts.length - 1 ? fact : `${fact}${separator}`));
  return fill(
    pieces.flatMap((piece) => (exceeds(piece, width) ? piece.split(/\s+/) : [piece])),
    width,
  );
}

function fill(pieces: readonly string[], width: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const piece of pieces.filter((each) => each !== '')) {
    if (line !== '' && measure(`${line} ${piece}`) > width) {
      lines.push(line);
      line = '';
    }
    line = line === '' ? piece : `${line} ${piece}`;
    while (exceeds(line, Math.max(0, width))) {
      const head = cutWord(line, width);
      lines.push(head);
      line = line.slice(head.length);
    }
  }
  return line === '' ? lines : [...lines, line];
}

/** Returns the start of a word that is too long. It has at least one character, and splits no surrogate pair. */
function cutWord(word: string, width: number): string {
  let end = Math.max(1, Math.floor(width));
  while (end > 1 && exceeds(word.slice(0, end), width)) end--;
  const splitsPair = (word.codePointAt(end - 1) ?? 0) > 0xffff;
  return word.slice(0, splitsPair ? end - 1 || 2 : end);
}

/**
 * Wraps text after `first`, and indents the following lines to the same column. If `first` leaves less than a quarter of the
 * width, both are folded as one line.
 */
export function hang(first: string, text: string | readonly string[], width: number, separator = ','): string[] {
  const wrapTo = (room: number): string[] => (typeof text === 'string' ? wrap(text, room) : wrapFacts(text, separator, room));
  if (measure(first) > width * 0.75) return wrapTo(Infinity).flatMap((line) => fold(first + line, width));
  const rest = ' '.repeat(measure(first));
  return wrapTo(width - measure(first)).map((line, at) => `${at === 0 ? first : rest}${line}`);
}

/**
 * Breaks a line only if it is too long. Keeps its spaces, and indents the rest by two more. The indentation of such a line takes
 * at most half of the width.
 */
export function fold(line: string, width: number): string[] {
  if (!exceeds(line, width)) return [line];
  const ownIndent = line.length - line.trimStart().length;
  const lines: string[] = [];
  for (let rest = line.trim(); rest !== '';) {
    const indent = Math.max(0, Math.min(ownIndent + (lines.length === 0 ? 0 : 2), Math.floor(width / 2)));
    const room = width - indent;
    const space = exceeds(rest, room) ? rest.lastIndexOf(' ', cutWord(rest, room).length) : rest.length;
    // A marker such as '-' stays with the long word after it.
    const head = space > 2 ? rest.slice(0, space) : cutWord(rest, room);
    lines.push(' '.repeat(indent) + head.trimEnd());
    rest = rest.slice(head.length).trimStart();
  }
  return lines.length === 0 ? [''] : lines;
}

export interface Cell {
  readonly text: string;
  readonly paint?: Paint;
}

/**
 * Aligns columns with two spaces between them. `align` has 'l' or 'r' for each column. If rows are
 * too wide, the column `elastic` is cut.
 */
export function table(
  rows: readonly (readonly (Cell | string)[])[],
  { align, indent = 4, width, elastic = 0 }: { align: string; indent?: number; width: number; elastic?: number },
): string[] {
  const cells = rows.map((row) => row.map((cell): Cell => (typeof cell === 'string' ? { text: cell } : cell)));
  const widths = Array.from(align, (_, column) => Math.max(0, ...cells.map((row) => measure(row[column]?.text ?? ''))));
  const excess = indent + sum(widths) + 2 * (widths.length - 1) - width;
  if (excess > 0) widths[elastic] = Math.max(8, (widths[elastic] ?? 0) - excess);
  const names = fitDistinct(
    cells.map((row) => row[elastic]?.text ?? ''),
    widths[elastic] ?? 0,
  );
  return cells.map((row) => {
    const parts = row.map(({ text, paint = identity }, column) => {
      const columnWidth = widths[column] ?? 0;
      const shown = fitWidth((column === elastic ? names.get(text) : undefined) ?? text, columnWidth);
      const space = ' '.repeat(Math.max(0, columnWidth - shownLength(shown)));
      // The last column needs no padding.
      if (align[column] === 'r') return space + paint(shown);
      return column === row.length - 1 ? paint(shown) : paint(shown) + space;
    });
    return `${' '.repeat(indent)}${parts.join('  ')}`.trimEnd();
  });
}

const loadStringWidth = onDemand<typeof StringWidth>('string-width');
/** Combining marks, and scripts and emoji that may take two columns. Most reports have none, and never load the library. */
const UNEVEN = /[\p{M}\p{Emoji_Presentation}\u1100-\u115f\u2e80-\u{10ffff}]/u;

/** Returns the number of terminal columns that a line takes. */
export function shownLength(line: string): number {
  return UNEVEN.test(line) ? loadStringWidth().default(line) : stripVTControlCharacters(line).length;
}

/** Returns the room that wrapping allows for a text. A character without width counts too, so that lines stay bounded. */
function measure(text: string): number {
  return UNEVEN.test(text) ? Math.max(text.length, shownLength(text)) : text.length;
}

function exceeds(text: string, width: number): boolean {
  return text.length > width || measure(text) > width;
}

/** Like `fit`, but counts terminal columns. */
export function fitWidth(text: string, width: number): string {
  let shown = fit(text, width);
  for (let length = shown.length - 1; length > 0 && measure(shown) > width; length--) shown = fit(text, length);
  return shown;
}
