// Lays out the blocks of a report for the terminal.

import { fit, plain } from '../../../../runtime/plain-text.ts';
import {
  type Alarm,
  asMarkedCell,
  type Block,
  type Heading,
  type Item,
  type List,
  type Outcome,
  type Paragraph,
  type Shortening,
  type Table,
  type Tone,
} from './block.ts';
import { isSeries, type Phrase, plainText } from './phrase.ts';
import { clip, fitScreen, fixedLines, LONG_TABLE_ROWS, RANK, type ScreenPart } from './fit-screen.ts';
import { nameTable } from './name-table.ts';
import { type Cell, hang, layoutOf, type Paint, rule, type Style, table, type TextOptions } from './text.ts';

/**
 * Renders blocks for the terminal, as text that ends in a newline.
 * @param maxLines blocks with a `shortening` are shortened until the text has at most this many lines
 */
export function renderForTerminal(blocks: readonly Block[], options: TextOptions, maxLines = Infinity): string {
  const { style, width } = layoutOf(options);
  const lines = fitScreen(layOut(blocks, style, width), maxLines);
  const withSingleGaps = lines.filter((line, at) => line !== '' || lines[at - 1] !== '');
  return `${withSingleGaps.join('\n').trimEnd()}\n`;
}

/**
 * Renders blocks without shortening them. The full summary uses this for the parts that it shares with the one-screen summary.
 */
export function terminalLines(blocks: readonly Block[], style: Style, width: number): string[] {
  return fitScreen(layOut(blocks, style, width), Infinity);
}

function layOut(blocks: readonly Block[], style: Style, width: number): ScreenPart[] {
  return blocks.flatMap((block) => ('only' in block && block.only === 'markdown' ? [] : layOutBlock(block, style, width)));
}

function layOutBlock(block: Block, style: Style, width: number): readonly ScreenPart[] {
  switch (block.kind) {
    case 'outcome':
      return [fixedLines([outcomeLine(block, style)])];
    case 'sides':
      return [
        fixedLines([...wrapAfter('BASE  ', block.base, width), ...wrapAfter('HEAD  ', block.head, width)].map(style.strong)),
      ];
    case 'heading':
      return [fixedLines([headingLine(block, style, width)])];
    case 'alarm':
      return [fixedLines([alarmLine(block, style, width)])];
    case 'paragraph':
      return [layOutParagraph(block, style, width)];
    case 'list':
      return [layOutList(block, style, width)];
    case 'table':
      return layOutTable(block, style, width);
    case 'gap':
      return [{ rank: block.isOptional === true ? RANK.space : RANK.fixed, items: [['']] }];
    case 'drawing':
      return block.draw(style, width);
  }
}

function outcomeLine({ symbol, tone, words, exitCode }: Outcome, style: Style): string {
  return `  ${style[tone](`${symbol} ${words}`)} ${style.faint(`(exit code ${exitCode})`)}`;
}

function headingLine({ text, facts }: Heading, style: Style, width: number): string {
  const name = fit(safeText(text), width - 2);
  const room = width - 4 - name.length;
  const fitting = facts.filter((_, at) => facts.slice(0, at + 1).join(' · ').length <= room);
  return `  ${style.strong(name)}  ${style.faint(fitting.join(' · '))}`.trimEnd();
}

function alarmLine({ label, text, pointer }: Alarm, style: Style, width: number): string {
  const words = pointer === undefined ? text : `${text}; ${pointer}`;
  return `  ${style.alarm(` ${label} `)} ${style.bad(fit(words, width - label.length - 5))}`;
}

function layOutParagraph({ text, label, tone, indent = 2, shortening }: Paragraph, style: Style, width: number): ScreenPart {
  const lead = label === undefined ? ' '.repeat(indent) : `${label}  `;
  const lines = wrapAfter(lead, text, width).map(paintWith(tone, style));
  return screenPart(lines.length === 0 ? [] : [lines], shortening, (more) => lead + more);
}

function layOutList(list: List, style: Style, width: number): ScreenPart {
  const items = list.items.map((item) => itemLines(item, list, style, width));
  return screenPart(items, list.shortening, (more) => paintWith(list.tone, style)(`    ${list.marker} ${more}`));
}

function itemLines(item: Item, list: List, style: Style, width: number): string[] {
  const { text, marker = list.marker, tone = list.tone, markerTone, body = '', paragraphs = [], detail = '' } = item;
  const lines = clip(wrapAfter(`    ${marker} `, text, width), list.maxLines ?? Infinity, width);
  const paintMarker = (line: string, at: number): string =>
    at === 0 ? line.replace(marker, paintWith(markerTone, style)) : line;
  return [
    ...lines.map(paintMarker).map(paintWith(tone, style)),
    ...wrapAfter('      ', body, width),
    ...paragraphs.flatMap((each) => wrapAfter('      ', each, width)),
    ...clip(wrapAfter('      ', detail, width), list.maxDetailLines ?? Infinity, width).map(style.faint),
  ];
}

function layOutTable(block: Table, style: Style, width: number): ScreenPart[] {
  const { title, columns, rows, caption = '', indent = 2, shortening } = block;
  if (rows.length === 0) return [];
  const fits = (_: unknown, at: number): boolean => (columns[at]?.minScreenWidth ?? 0) <= width;
  const shown = columns.filter(fits);
  const heads = shown.map(({ head }, at): Cell => ({
    text: head,
    paint: at === 0 && block.isNamed === true ? style.strong : style.faint,
  }));
  const cells = rows.map((row) =>
    row.cells
      .filter(fits)
      .map(asMarkedCell)
      .map(({ text, tone }): Cell => ({ text: safeText(text), paint: paintWith(tone, style) })),
  );
  const align = shown.map((column) => (column.align === 'left' ? 'l' : 'r')).join('');
  const [all, layout] = [[heads, ...cells], { align, indent, width, elastic: block.elasticColumn ?? 0 }];
  const [head = [], ...items] = block.keepsNames === true ? nameTable(all, layout) : table(all, layout).map((line) => [line]);
  const fixedRows = shortening?.fixedRows ?? rows.length;
  const margin = ' '.repeat(indent);
  const toLines = (text: Phrase): string[] => wrapAfter(margin, text, width).map(style.faint);
  return [
    fixedLines(title === undefined ? [] : ['', rule(safeText(title), style, width)]),
    { rank: RANK.fixed, head, items: items.slice(0, fixedRows) },
    screenPart(items.slice(fixedRows), shortening, (more) => style.faint(margin + more)),
    { rank: rows.length - fixedRows > LONG_TABLE_ROWS ? RANK.detail : RANK.fixed, keep: 1, items: rowNotes(block).map(toLines) },
    fixedLines(toLines(caption)),
  ];
}

/** Returns each note once, after the names of the rows that have it. */
function rowNotes({ rows, nameRows = (names) => names.join(', ') }: Table): string[] {
  const notes = rows.flatMap(({ note }) => note ?? []);
  return [...Map.groupBy(notes, ({ text }) => text)].flatMap(([text, same]) =>
    text === undefined ? [] : [`${nameRows(same.map(({ name }) => name))}: ${text}`],
  );
}

/** Builds a part of the screen from its items. `moreLine` formats the line that replaces the items that are left out. */
function screenPart(items: ScreenPart['items'], shortening: Shortening | undefined, moreLine: Paint): ScreenPart {
  const { rank = RANK.fixed, keep = 0, more, explains } = shortening ?? {};
  return { rank, items, keep, explains, ...(more !== undefined && { more: (count) => moreLine(more(count)) }) };
}

function wrapAfter(lead: string, text: Phrase, width: number): string[] {
  return hang(lead, isSeries(text) ? text.series.map(safeText) : safeText(text), width);
}

/** Removes escapes and control characters, so that a result cannot control the terminal. */
function safeText(text: Phrase): string {
  return plain(plainText(text));
}

function paintWith(tone: Tone | undefined, style: Style): Paint {
  return tone === undefined ? (text) => text : style[tone];
}
