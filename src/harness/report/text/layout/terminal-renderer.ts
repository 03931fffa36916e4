// Lays out the blocks of a report for the terminal.

import { plain } from '../../../../runtime/plain-text.ts';
import {
  type Alarm,
  type Block,
  type Heading,
  type Item,
  type List,
  type Outcome,
  type Paragraph,
  type Shortening,
  type Table,
  type Section,
  selectBlocks,
  joinDetail,
} from './block.ts';
import type { Phrase } from './phrase.ts';
import { clip, fitScreen, fixedLines, LONG_TABLE_ROWS, RANK, type ScreenPart } from './fit-screen.ts';
import { layoutOf, type Paint, rule, type Style, type TextOptions, fold, fitWidth, shownLength } from './text.ts';
import { alignRows } from './terminal-table.ts';
import { paintWith, safeText, wrapAfter } from './terminal-phrase.ts';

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

function layOut(blocks: readonly Block[], style: Style, width: number): ScreenPart[] {
  return selectBlocks(blocks, 'terminal').flatMap((block) => layOutBlock(block, style, width));
}

/** Renders blocks without shortening them. */
export function terminalLines(blocks: readonly Block[] | undefined, style: Style, width: number): string[] {
  return fitScreen(layOut(blocks ?? [], style, width), Infinity);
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
      return [fixedLines([alarmLine(block, style, width), ...terminalLines(block.below, style, width)])];
    case 'section':
      return layOutSection(block, style, width);
    case 'verbatim':
      return [fixedLines(block.lines.flatMap((line) => fold(' '.repeat(block.indent ?? 6) + plain(line), width)))];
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
  const name = fitWidth(safeText(text), width - 2);
  const room = width - 4 - shownLength(name);
  const fitting = facts.filter((_, at) => shownLength(facts.slice(0, at + 1).join(' · ')) <= room);
  return `  ${style.strong(name)}  ${style.faint(fitting.join(' · '))}`.trimEnd();
}

function layOutSection({ title, subtitle = '', titleIn, blocks }: Section, style: Style, width: number): ScreenPart[] {
  const parts = layOut(blocks, style, width);
  if (parts.every(({ items }) => items.length === 0)) return [];
  if (titleIn === 'table') return parts;
  if (titleIn === 'rule') return [fixedLines([rule(plain(title), style, width)]), ...parts];
  const line = `  ${style.strong(title)} ${style.faint(fitWidth(safeText(subtitle), width - title.length - 3))}`;
  return [fixedLines([line.trimEnd()]), ...parts];
}

function alarmLine({ label, text, pointer, tone = 'bad' }: Alarm, style: Style, width: number): string {
  const words = pointer === undefined ? text : `${text}; ${pointer}`;
  return `  ${style.alarm(` ${label} `)} ${style[tone](fitWidth(words, width - label.length - 5))}`.trimEnd();
}

function layOutParagraph({ text, label, tone, indent, shortening }: Paragraph, style: Style, width: number): ScreenPart {
  const lead = label === undefined ? ' '.repeat(indent ?? 2) : `${' '.repeat(indent ?? 0)}${label}  `;
  const lines = wrapAfter(lead, text, width).map(paintWith(tone, style));
  return screenPart(lines.length === 0 ? [] : [lines], shortening, (more) => lead + more);
}

function layOutList(list: List, style: Style, width: number): ScreenPart {
  const items = list.items.map((item) => itemLines(item, list, style, width));
  return screenPart(items, list.shortening, (more) => paintWith(list.tone, style)(`    ${list.marker} ${more}`));
}

function itemLines(item: Item, list: List, style: Style, width: number): string[] {
  const { text, marker = list.marker, tone = list.tone, markerTone, body = '', paragraphs = [], facts = [] } = item;
  const labelWidth = Math.max(0, ...facts.map(({ label }) => `${label}: `.length));
  const lines = clip(wrapAfter(`    ${marker} `, text, width), list.maxLines ?? Infinity, width);
  const paintMarker = (line: string, at: number): string =>
    at === 0 ? line.replace(marker, paintWith(markerTone, style)) : line;
  return [
    ...lines.map(paintMarker).map(paintWith(tone, style)),
    ...wrapAfter('      ', body, width),
    ...paragraphs.flatMap((each) => wrapAfter('      ', each, width)),
    ...clip(wrapAfter('      ', joinDetail(item) ?? '', width), list.maxDetailLines ?? Infinity, width).map(style.faint),
    ...facts.flatMap((fact) =>
      wrapAfter(`      ${`${fact.label}:`.padEnd(labelWidth)}`, fact.text, width).map(paintWith(fact.tone, style)),
    ),
    ...terminalLines(item.below, style, width),
  ];
}

function layOutTable(block: Table, style: Style, width: number): ScreenPart[] {
  const { title, rows, caption = '', indent = 2, shortening } = block;
  if (rows.length === 0) return [];
  const [head = [], ...lines] = alignRows(block, style, width);
  const items = lines.map((own, at) => [...own, ...terminalLines(rows[at]?.below, style, width)]);
  const fixedRows = shortening?.fixedRows ?? rows.length;
  const margin = ' '.repeat(indent);
  const groups = Map.groupBy(items, (_, at) => rows[at]?.shortening ?? (at < fixedRows ? undefined : shortening));
  const toLines = (text: Phrase): string[] => wrapAfter(margin, text, width).map(style.faint);
  return [
    fixedLines(title === undefined ? [] : ['', rule(safeText(title), style, width)]),
    fixedLines(items.length === 0 ? [] : [...head, ...(groups.get(undefined) ?? []).flat()]),
    ...[...groups].flatMap(([how, own]) =>
      how ? screenPart(own, how, (more) => style[how.tone ?? 'faint'](margin + more)) : [],
    ),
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
