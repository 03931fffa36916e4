// A report is a list of blocks. The functions that build the lists for a run, a gate and a comparison decide what is said, and in
// which words. One renderer lays the blocks out for the terminal, another as Markdown, and a third puts tables on the page.

import { formatCount } from '../../../../runtime/numbers.ts';
import type { ScreenPart } from './fit-screen.ts';
import type { Style } from './text.ts';
import type { Phrase } from './phrase.ts';

export type Block = Outcome | Sides | Heading | Alarm | Paragraph | List | Table | Gap | Drawing;

/** A colour of the terminal, by its meaning. */
export type Tone = Exclude<keyof Style, 'alarm'>;

/** Markdown has no colours, so an emoji marks what is good or bad. */
export type Emoji = '✅' | '❌' | '⚠️' | '❔' | '☑️';

interface Placed {
  /** Default: both formats show the block. */
  readonly only?: 'terminal' | 'markdown' | undefined;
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

/** A warning that readers must not miss. */
export interface Alarm extends Placed {
  readonly kind: 'alarm';
  readonly label: string;
  readonly text: string;
  /**
   * Text that says where in the terminal output the details are. Markdown leaves it out, because its blocks have another order.
   */
  readonly pointer?: string;
}

/** A paragraph of text. It is left out if its text is empty. */
export interface Paragraph extends Placed {
  readonly kind: 'paragraph';
  readonly text: Phrase;
  /** A label that is shown before the text, such as 'only in HEAD'. */
  readonly label?: string;
  readonly tone?: Tone | undefined;
  /** Spaces before each line in the terminal. Default 2. A label starts at the margin. */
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
  readonly align: 'left' | 'right';
  /** The table column is left out if the terminal is narrower than this many characters. */
  readonly minScreenWidth?: number;
  /** Markdown leaves the column out if rows have details, which need the room. */
  readonly isSecondary?: boolean;
}

export interface Row {
  /** One cell for each column. */
  readonly cells: readonly (Phrase | MarkedCell)[];
  /** A note on the row. The terminal prints it below the table, after `name`. Markdown adds it to the last cell, or makes a footnote if rows share it. */
  readonly note?: { readonly name: string; readonly text: string | undefined };
  /** Further text that Markdown adds to the last cell. The terminal has no room for it. */
  readonly details?: readonly Phrase[] | undefined;
  /** Markdown moves the row into a closed section with this title. */
  readonly foldedUnder?: string | undefined;
  /** The phase of a scenario, whose colour the page gives the row. */
  readonly phase?: string;
}

export interface MarkedCell {
  readonly text: Phrase;
  readonly tone?: Tone | undefined;
  readonly emoji?: Emoji | undefined;
}

/** An empty line in the terminal. */
export interface Gap {
  readonly kind: 'gap';
  /** Whether it is dropped when the screen is full. */
  readonly isOptional?: boolean;
}

/** Lines that are laid out for the terminal only. Markdown leaves them out. */
export interface Drawing {
  readonly kind: 'drawing';
  readonly draw: (style: Style, width: number) => readonly ScreenPart[];
}

export const GAP: Gap = { kind: 'gap' };
export const OPTIONAL_GAP: Gap = { kind: 'gap', isOptional: true };

export function paragraph(text: Phrase, options: Omit<Paragraph, 'kind' | 'text'> = {}): Paragraph {
  return { kind: 'paragraph', text, ...options };
}

export function drawing(draw: Drawing['draw']): Drawing {
  return { kind: 'drawing', draw };
}

export function textColumn(head = ''): Column {
  return { head, align: 'left' };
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
