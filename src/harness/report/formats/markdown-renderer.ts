// Lays out the blocks of a report as Markdown for GitHub. Text from a result never becomes markup,
// a link, a mention or a column.

import { formatCount } from '../../../runtime/numbers.ts';
import { fit } from '../../../runtime/plain-text.ts';
import { sum } from '../../../runtime/sum.ts';
import {
  asMarkedCell,
  type Block,
  type Drawing,
  type Gap,
  type List,
  type Marker,
  type Outcome,
  type Row,
  type Table,
  type Fact,
  type Section,
  type Verbatim,
  paragraph,
  selectBlocks,
  joinDetail,
} from '../text/layout/block.ts';
import { type Phrase, phrase, quote, renderPhrase, capitalise, plainText } from '../text/layout/phrase.ts';

/** Formatting rules for one place where GitHub shows Markdown: a pull request comment or a job summary. */
export interface Destination {
  readonly title: (outcome: Outcome) => string;
  /** Formats text from a result as code, in which mentions and issue numbers have no effect. */
  readonly code: (text: string) => string;
  /** Limit for the rows of a table and the items of a list. */
  readonly maxRows: number;
}

/**
 * A comment on a pull request. The action that posts it (.github/actions/gate/comment.mjs) truncates it to GitHub's size limit,
 * and accepts only `<code>` with entities, `<details>`, `<summary>` and `<sub>`.
 */
export const COMMENT: Destination = {
  title: ({ emoji, words }) => `**Windtunnel ${emoji} ${words}**`,
  code: codeElement,
  maxRows: Infinity,
};

const MAX_QUOTE_LENGTH = 400;

/** The summary of a GitHub Actions job. GitHub rejects a summary that is larger than 1 MiB. */
export const JOB_SUMMARY: Destination = {
  title: ({ emoji, words }) => `## ${emoji} Windtunnel: ${words}`,
  code: (text) => codeSpan(fit(text, MAX_QUOTE_LENGTH)),
  maxRows: 50,
};

/**
 * Characters that Markdown or GitHub would interpret. Our own texts never contain them, so a string that does is escaped like
 * text from a result.
 */
const MARKUP = /[<>@#&[\]\\`$|*_~\p{C}]|:\/\/|www\.|GH-\d/iu;

/** Text that follows the bullet of an item, by marker. */
const MARKERS: Readonly<Record<Marker, string>> = {
  '-': '',
  '–': '',
  '·': '',
  '✓': '✓ ',
  '✗': '✗ ',
  '?': '? ',
  '!': '⚠️ ',
  '▸': '**Finding:** ',
};

type Shown = Exclude<Block, Gap | Drawing | Section | Verbatim>;

/** Replaces each section by its title and its blocks. */
function flatten(blocks: readonly Block[], to: Destination): Shown[] {
  return selectBlocks(blocks, 'markdown').flatMap((block): Shown[] => {
    if (block.kind === 'gap' || block.kind === 'drawing' || block.kind === 'verbatim') return [];
    if (block.kind === 'alarm') return [block, ...flatten(block.below ?? [], to)];
    if (block.kind !== 'section') return [block];
    const inner = flatten(block.blocks, to);
    const title =
      block.subtitle === undefined ? paragraph(capitalise(block.title)) : paragraph(block.subtitle, { label: block.title });
    return renderBlocks(inner, to).length === 0 ? inner : [title, ...inner];
  });
}

function listParagraphs(blocks: readonly Block[] = []): Phrase[] {
  return selectBlocks(blocks, 'markdown').flatMap((block) =>
    block.kind === 'paragraph' && plainText(block.text) !== '' ? [block.text] : [],
  );
}

/** Returns the title, the blocks that are not folded, the folded rows of tables, and the footer. Ends in a newline. */
export function renderMarkdown(blocks: readonly Block[], to: Destination): string {
  const shown = flatten(blocks, to);
  const placed = Map.groupBy(shown, (block) => (block.kind === 'outcome' ? 'title' : (block.place ?? 'body')));
  const renderPlace = (place: 'title' | 'top' | 'body' | 'footer'): string[] => renderBlocks(placed.get(place) ?? [], to);
  const footer = renderPlace('footer').join(' ');
  const parts = [
    renderPlace('title').join(' · '),
    ...renderPlace('top'),
    ...renderPlace('body'),
    ...foldedSections(shown, to),
    ...(footer === '' ? [] : [`<sub>${footer}</sub>`]),
  ];
  return `${parts.join('\n\n')}\n`;
}

/** Renders blocks as Markdown paragraphs. Adjacent lists are merged, and the outcome is moved to the front. */
function renderBlocks(blocks: readonly Shown[], to: Destination): string[] {
  const parts: string[] = [];
  let lists: List[] = [];
  for (const [at, block] of blocks.entries()) {
    if (block.kind === 'outcome') parts.unshift(to.title(block));
    else if (block.kind !== 'list') parts.push(...renderBlock(block, to));
    else {
      lists.push(block);
      if (blocks[at + 1]?.kind === 'list') continue;
      parts.push(...renderLists(lists, to));
      lists = [];
    }
  }
  return parts.filter((part) => part !== '');
}

function renderBlock(block: Exclude<Shown, Outcome | List>, to: Destination): string[] {
  switch (block.kind) {
    case 'sides':
      return [escape(phrase`${quote(block.base)} → ${quote(block.head)}`, to)];
    case 'heading':
      return [`### ${escape(block.text, to)}`, escape(block.facts.join(' · '), to)];
    case 'alarm':
      return [`**${block.label}:** ${escape(block.text, to)}.`];
    case 'paragraph': {
      const text = escape(block.text, to);
      return [text === '' || block.label === undefined ? text : `${capitalise(block.label)}: ${text}`];
    }
    case 'table':
      return renderTable(block, undefined, to);
  }
}

function renderLists(lists: readonly List[], to: Destination): string[] {
  const lines = lists.flatMap((list) =>
    list.items
      .slice(0, to.maxRows)
      .map((item) => ({ ...item, detail: joinDetail(item) }))
      .flatMap(({ text, marker = list.marker, body, paragraphs = [], detail, facts = [], below }) => [
        `- ${MARKERS[marker]}${escape(text, to)}`,
        ...[body, ...paragraphs, detail, ...facts.map(labelFact), ...listParagraphs(below)].flatMap((each) =>
          each === undefined ? [] : `  - ${escape(each, to)}`,
        ),
      ]),
  );
  return [lines.join('\n'), ...leftOut(sum(lists, ({ items }) => Math.max(0, items.length - to.maxRows)))];
}

function labelFact({ label, text }: Fact): Phrase | undefined {
  return plainText(text) === '' ? undefined : phrase`${label}: ${text}`;
}

/** Returns a collapsed section for each title under which table rows are folded. Several tables may share a section. */
function foldedSections(blocks: readonly Shown[], to: Destination): string[] {
  const tables = blocks.filter((block) => block.kind === 'table');
  const titles = new Set(tables.flatMap(({ rows }) => rows.flatMap(({ foldedUnder }) => foldedUnder ?? [])));
  return [...titles].map((title) => {
    const content = tables.flatMap((table) => renderTable(table, title, to));
    return [`<details><summary>${escape(title, COMMENT)}</summary>`, ...content, '</details>'].join('\n\n');
  });
}

/** Renders the rows of a table that are folded under the title `section`, or its unfolded rows if `section` is undefined. */
function renderTable(table: Table, section: string | undefined, to: Destination): string[] {
  const { title, columns, caption, maxMarkdownRows: maxRows = to.maxRows } = table;
  const rows = table.rows.filter(({ foldedUnder }) => foldedUnder === section);
  if (rows.length === 0) return [];
  const heads = columns.map(({ head }, at) => escape(at === 0 ? (title ?? head) : head, to));
  const alignments = columns.map(({ align }) => (align === 'left' ? '---' : '--:'));
  const notes = rows.flatMap(({ note }) => note?.text ?? []);
  const footnotes = [...new Set(notes.filter((text, at) => notes.indexOf(text) < at))];
  const body = rows.slice(0, maxRows).map((row) => renderCells(row, footnotes, to));
  const isCrowded = rows.some(({ details = [] }) => details.length > 0);
  const isUsed = (_: string, at: number): boolean => {
    const isFilled = body.some((cells) => (cells[at] ?? '') !== '');
    return columns[at]?.isSecondary === true ? isFilled && !isCrowded : isFilled || heads[at] !== '';
  };
  // The caption goes below the rows that are not folded. If all rows are in one folded section, the caption goes there.
  const hasCaption = caption !== undefined && (section === undefined || rows.length === table.rows.length);
  return [
    [heads, alignments, ...body].map((cells) => `| ${cells.filter(isUsed).join(' | ')} |`).join('\n'),
    ...leftOut(rows.length - maxRows),
    ...footnotes.map((text, at) => `<sub>(${at + 1}) ${escape(quote(text), to)}</sub>`),
    ...(hasCaption ? [`<sub>${escape(caption, to)}</sub>`] : []),
  ];
}

function renderCells({ cells, note, details = [], below }: Row, footnotes: readonly string[], to: Destination): string[] {
  const footnote = footnotes.indexOf(note?.text ?? '') + 1;
  const remarks = [...details, ...listParagraphs(below), ...(note?.text === undefined || footnote > 0 ? [] : [quote(note.text)])];
  const colon = plainText(asMarkedCell(cells.at(-1) ?? '').text) === '' ? '' : ': ';
  const added = [footnote > 0 ? ` (${footnote})` : '', ...remarks.map((remark, at) => [at === 0 ? colon : '; ', remark])];
  return cells.map(asMarkedCell).map(({ text, tone, mark, emoji = mark?.emoji ?? mark?.symbol }, at) => {
    const content = escape(at === cells.length - 1 ? [text, added] : text, to);
    return `${emoji === undefined ? '' : `${emoji} `}${tone === 'strong' ? `**${content}**` : content}`;
  });
}

function leftOut(count: number): string[] {
  return count > 0 ? [`The page has ${formatCount(count)} more.`] : [];
}

function escape(text: Phrase, to: Destination): string {
  return renderPhrase(text, (part) => {
    if (typeof part !== 'string') return part.quoted === '' ? '' : to.code(part.quoted);
    return MARKUP.test(part) ? to.code(part) : part;
  });
}

/** Wraps text in a `<code>` element. Special characters become entities, so they cannot be markup or links. */
function codeElement(text: string): string {
  const escaped = text.replaceAll(
    /[^\p{L}\p{N} ,%()/–·→-]|\.(?!\d)|(?<!\d)\./gu,
    (character) => `&#${character.codePointAt(0)};`,
  );
  return `<code>${escaped}</code>`;
}

/**
 * Like `codeElement`, but readable as raw text. The result must not be used in a block of HTML. Text that could end the span, its
 * line or its table cell is formatted by `codeElement` instead.
 */
function codeSpan(text: string): string {
  return /^\s*$|[`|\\\p{C}\p{Zl}\p{Zp}]/u.test(text) ? codeElement(text) : `\`${text}\``;
}
