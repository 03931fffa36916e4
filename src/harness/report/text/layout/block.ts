// A report is a list of blocks. The functions that build the lists for a run, a gate and a comparison decide what is said, and in
// which words. One renderer lays the blocks out for the terminal, another as Markdown, and a third as HTML.

import { formatCount } from '../../../../runtime/numbers.ts';
import type { ScreenPart } from './fit-screen.ts';
import type { Style } from './text.ts';
import { type Phrase, quoteSentence, plainText, quote } from './phrase.ts';

export type Block = Outcome | Sides | Heading | Section | Alarm | Paragraph | Verbatim | List | Table | Gap | Drawing;

export type Medium = 'terminal' | 'markdown' | 'page';

/** A colour of the terminal, by its meaning. */
export type Tone = Exclude<keyof Style, 'alarm'>;

/** Markdown has no colours, so an emoji marks what is good or bad. */
export type Emoji = '✅' | '❌' | '⚠️' | '❔' | '☑️';

interface Placed {
  /** Default: all media show the block. */
  readonly only?: Medium | undefined;
  /**
   * Position of the block in Markdown, where the most important facts must be at the top. The terminal keeps the order of the
   * list. A paragraph in 'title' or 'footer' is joined into the single line of the title or footer.
   */
  readonly place?: 'title' | 'top' | 'footer';
}

/** How a block is shortened when the screen is full. A block without this is shown whole. */
export interface Shortening extends Pick<ScreenPart, 'rank' | 'keep' | 'explains'> {
  /** Describes the items that were left out, such as '3 more warnings'. */
  readonly more?: (count: number) => string;
  /** The colour of that description below a table. Default: faint. */
  readonly tone?: Tone;
}

/** The verdict of the whole report. It is the title in Markdown. */
export interface Outcome extends Placed {
  readonly kind: 'outcome';
  readonly symbol: '✓' | '✗' | '!' | '?';
  readonly emoji: Emoji;
  readonly tone: Tone;
  readonly words: string;
  readonly exitCode: number;
}

/** Names the two commits or results that are compared. */
export interface Sides extends Placed {
  readonly kind: 'sides';
  readonly base: string;
  readonly head: string;
}

export interface Heading extends Placed {
  readonly kind: 'heading';
  readonly text: Phrase;
  /** Short facts, the most important first. The terminal drops the facts that do not fit on the line. */
  readonly facts: readonly string[];
}

/** The blocks of one topic. A section whose blocks show nothing is left out. */
export interface Section extends Placed {
  readonly kind: 'section';
  /** The title, in lower case. The page and Markdown capitalise it. */
  readonly title: string;
  readonly subtitle?: Phrase;
  /** The terminal draws the title in a horizontal line, or leaves it to the section's table. Default: on a line of its own. */
  readonly titleIn?: 'rule' | 'table';
  readonly blocks: readonly Block[];
}

/** Lines that keep their breaks and spaces, such as a program's output. Markdown leaves them out. */
export interface Verbatim extends Placed {
  readonly kind: 'verbatim';
  /** The name for screen readers. */
  readonly label: string;
  readonly lines: readonly string[];
  /** Spaces before each line in the terminal. Default 6. */
  readonly indent?: number;
  /** Whether the page shows only the label, until the reader opens it. */
  readonly isFolded?: boolean;
}

/** A warning that readers must not miss. */
export interface Alarm extends Placed {
  readonly kind: 'alarm';
  readonly label: string;
  readonly text: string;
  /**
   * Text that says where in the terminal output the details are. Markdown leaves it out, because its blocks have another order.
   */
  readonly pointer?: string;
  /** Default: bad. */
  readonly tone?: 'bad' | 'doubtful';
  readonly below?: readonly Block[];
}

/** A paragraph of text. It is left out if its text is empty. */
export interface Paragraph extends Placed {
  readonly kind: 'paragraph';
  readonly text: Phrase;
  /** A label that is shown before the text, such as 'only in HEAD'. */
  readonly label?: string;
  readonly tone?: Tone | undefined;
  /** Spaces before each line in the terminal. Default 2. With a label, the default is 0. */
  readonly indent?: number;
  readonly shortening?: Shortening;
}

export type Marker = '-' | '–' | '·' | '✓' | '✗' | '!' | '?' | '▸';

export interface List extends Placed {
  readonly kind: 'list';
  readonly marker: Marker;
  readonly items: readonly Item[];
  readonly tone?: Tone;
  /** The terminal cuts each item after this number of lines. Default: no limit. */
  readonly maxLines?: number;
  /** The same for the `detail` of an item. */
  readonly maxDetailLines?: number;
  /** The page folds the items beyond this number. Default: no limit. */
  readonly maxUnfolded?: number;
  /** Whether the page draws a box around each item. A box has no `paragraphs`, `facts` or `below`. */
  readonly isBoxed?: boolean;
  readonly shortening?: Shortening;
}

export interface Item {
  readonly text: Phrase;
  /** Replaces the marker of the list. */
  readonly marker?: Marker;
  /** Replaces the tone of the list. */
  readonly tone?: Tone | undefined;
  /** Colours the marker alone. */
  readonly markerTone?: Tone;
  /** Text below the item, without its emphasis. */
  readonly body?: Phrase | undefined;
  /** Texts below the body, of which each begins a line. */
  readonly paragraphs?: readonly Phrase[];
  /** Faint text below the item and its body. */
  readonly detail?: Phrase | undefined;
  /** Replaces `detail`. A box on the page lists these sentences, and the other media join them. */
  readonly evidence?: readonly string[];
  /** Says where to read more, after the evidence. */
  readonly onward?: Phrase | undefined;
  /** Labelled texts below the item. A fact without text is left out. */
  readonly facts?: readonly Fact[];
  readonly below?: readonly Block[];
  /** Whether the page shows only `text`, until the reader opens the item. */
  readonly isFolded?: boolean;
}

export interface Fact {
  readonly label: string;
  readonly text: Phrase;
  readonly tone?: Tone | undefined;
}

/** A table. If it has no rows, it is left out together with its title and caption. */
export interface Table extends Placed {
  readonly kind: 'table';
  /** The terminal draws the title in a horizontal line. Markdown has it above the first column. */
  readonly title?: Phrase;
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  readonly caption?: string;
  /** Whether the first column has names of benchmarks, which the terminal never cuts. */
  readonly keepsNames?: boolean;
  /**
   * Makes the terminal print the rows as a list, without headings. If they are too wide, 'stack' gives each first cell a line of
   * its own, and 'wrap' wraps the last cell.
   */
  readonly asList?: 'stack' | 'wrap';
  /** Whether the first column's heading names the whole table. The terminal emphasises it. */
  readonly isNamed?: boolean;
  /** The position of the column that the terminal cuts if the rows are too wide. Default 0. */
  readonly elasticColumn?: number;
  /** Spaces before each row in the terminal. Default 2. */
  readonly indent?: number;
  /** Formats the names of the rows that share a note in the terminal. Default: their names, with commas. */
  readonly nameRows?: (names: readonly string[]) => string;
  /** How the table is shortened when the screen is full. The first `fixedRows` rows are always shown. */
  readonly shortening?: Shortening & { readonly fixedRows: number };
  /** Maximum number of rows in Markdown. Default: the limit of the Markdown destination. */
  readonly maxMarkdownRows?: number;
}

export interface Column {
  readonly head: string;
  /** Replaces `head` on the page, where screen readers need a heading for each column. */
  readonly pageHead?: string;
  readonly align: 'left' | 'right';
  /** Common heading of neighbouring columns. Markdown leaves it out. */
  readonly above?: string | undefined;
  /** Default: all media show the column. */
  readonly only?: Medium;
  /** Minimum width in a table that the terminal wraps. */
  readonly minWidth?: number;
  /** The table column is left out if the terminal is narrower than this many characters. */
  readonly minScreenWidth?: number;
  /** Markdown leaves the column out if rows have details, which need the room. */
  readonly isSecondary?: boolean;
}

export interface Row {
  /** One cell for each column. */
  readonly cells: readonly (Phrase | MarkedCell)[];
  /**
   * A note on the row. The terminal prints it below the table, after `name`, and the page makes a footnote. Markdown adds it to
   * the last cell, or makes a footnote if rows share it.
   */
  readonly note?: { readonly name: string; readonly text: string | undefined };
  /** Further text that Markdown adds to the last cell, and the page lists below the row. The terminal has no room for it. */
  readonly details?: readonly Phrase[] | undefined;
  /** Markdown moves the row into a closed section with this title. */
  readonly foldedUnder?: string | undefined;
  /** The phase of a scenario, whose colour the page gives the row. */
  readonly phase?: string;
  /** Sorting on the page keeps the rows of a group together. */
  readonly group?: string;
  /** Blocks across the whole table. Markdown adds their paragraphs to the last cell. */
  readonly below?: readonly Block[];
  /** Replaces the table's `shortening`. The terminal keeps the rows that share this object together. */
  readonly shortening?: Shortening | undefined;
}

export interface MarkedCell {
  readonly text: Phrase;
  readonly tone?: Tone | undefined;
  readonly emoji?: Emoji | undefined;
  readonly mark?: Mark | undefined;
  /** The value by which the page sorts the column. */
  readonly value?: number | string | undefined;
  /** Replaces `tone` on the page. */
  readonly pageTone?: Tone | undefined;
  /** Faint text that the page shows before `text`. */
  readonly aside?: string;
  readonly tooltip?: string;
  /** Counts that the page shows as badges after `text`. */
  readonly badges?: readonly { readonly name: string; readonly count: number; readonly isBad: boolean }[];
}

/** A symbol before the text of a cell. */
export interface Mark {
  readonly symbol: Marker;
  readonly tone: Tone;
  /** Replaces the symbol in Markdown. */
  readonly emoji?: Emoji;
  /** Replaces the symbol for screen readers. */
  readonly word?: string;
}

/** An empty line in the terminal. */
export interface Gap {
  readonly kind: 'gap';
  /** Whether it is dropped when the screen is full. */
  readonly isOptional?: boolean;
}

/** Lines that are laid out for the terminal only. They are charts, or commands that must not wrap. */
export interface Drawing {
  readonly kind: 'drawing';
  readonly draw: (style: Style, width: number) => readonly ScreenPart[];
}

export const GAP: Gap = { kind: 'gap' };
export const OPTIONAL_GAP: Gap = { kind: 'gap', isOptional: true };

export function paragraph(text: Phrase, options: Omit<Paragraph, 'kind' | 'text'> = {}): Paragraph {
  return { kind: 'paragraph', text, ...options };
}

export function section(title: string, blocks: readonly Block[], options: Pick<Section, 'subtitle' | 'titleIn'> = {}): Section {
  return { kind: 'section', title, blocks, ...options };
}

/** Lists sentences that come from a result. */
export function sentenceList(marker: Marker, sentences: readonly string[]): List {
  return { kind: 'list', marker, items: sentences.map((text) => ({ text: quoteSentence(text) })) };
}

/** Returns the blocks that a medium shows. Their tables have only the columns for that medium. */
export function selectBlocks(blocks: readonly Block[], medium: Medium): Block[] {
  return blocks
    .filter((block) => (block.kind === 'gap' || block.kind === 'drawing' ? 'terminal' : (block.only ?? medium)) === medium)
    .map((block) => (block.kind === 'table' ? selectColumns(block, ({ only = medium }) => only === medium) : block));
}

export function selectColumns(whole: Table, isShown: (column: Column) => boolean): Table {
  const shown = whole.columns.map(isShown);
  return {
    ...whole,
    columns: whole.columns.filter((_, at) => shown[at]),
    rows: whole.rows.map((row) => ({ ...row, cells: row.cells.filter((_, at) => shown[at]) })),
  };
}

export function drawing(draw: Drawing['draw']): Drawing {
  return { kind: 'drawing', draw };
}

export function textColumn(head = ''): Column {
  return { head, align: 'left' };
}

/** Returns a column of text that has a heading only on the page. */
export function unnamedColumn(pageHead: string): Column {
  return { ...textColumn(), pageHead };
}

export function numberColumn(head: string): Column {
  return { head, align: 'right' };
}

/** Returns a table with a name at the start of each row, and a figure below each of `heads`. */
export function plainTable(name: string, heads: readonly string[], rows: readonly Row['cells'][]): Table {
  const columns = [textColumn(name), ...heads.map(numberColumn)];
  return { kind: 'table', isNamed: true, columns, rows: rows.map((cells) => ({ cells })) };
}

/** Colours a count unless it is 0. */
export function markCount(count: number, tone: Tone): MarkedCell {
  return { text: formatCount(count), tone: count > 0 ? tone : undefined };
}

export function asMarkedCell(cell: Phrase | MarkedCell): MarkedCell {
  return typeof cell === 'object' && 'text' in cell ? cell : { text: cell };
}

/** Puts an empty line after each part. The terminal prints adjacent empty lines once. */
export function separate(parts: readonly (Block | readonly Block[])[]): Block[] {
  return parts.flatMap((part) => [part, GAP].flat());
}

/** Returns the faint text below an item, for the media that do not list its evidence. */
export function joinDetail({ detail, evidence, onward }: Item): Phrase | undefined {
  if (evidence === undefined) return detail;
  return quote([...evidence, plainText(onward ?? '')].join(' ').trim());
}
