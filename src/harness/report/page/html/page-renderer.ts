// Lays out the blocks of a report as HTML.

import { FEW_MARK } from '../../text/figures/headline.ts';
import {
  type Block,
  type Item,
  type List,
  type Mark,
  type MarkedCell,
  type Paragraph,
  type Section,
  type Table,
  type Tone,
  type Verbatim,
  asMarkedCell,
  selectBlocks,
} from '../../text/layout/block.ts';
import { capitalise, plainText } from '../../text/layout/phrase.ts';
import type { FileLink } from './file-link.ts';
import { type Markup, type Part, isEmpty, markup } from './markup.ts';
import { phraseMarkup } from './phrase-markup.ts';
import { dataTable } from './tables.ts';

/** The parts of a section that only the page has. */
export interface PageExtras {
  readonly link?: FileLink;
  /** Charts that follow the blocks. */
  readonly charts?: Part;
  /** A column of small charts, with one for each row of the section's table. `at` is its position. */
  readonly chartColumn?: { readonly at: number; readonly head: string; readonly charts: readonly Part[] };
}

export function sectionPart({ title, subtitle, blocks }: Section, extras: PageExtras = {}): Part {
  const content = blockParts(blocks, capitalise(title), extras);
  if (isEmpty(content)) return undefined;
  const note = subtitle !== undefined && markup` <span class="note">${phraseMarkup(subtitle)}</span>`;
  return markup`<section class="part blocks"><h3>${capitalise(title)}${note}</h3>${content}
${!isEmpty(extras.charts) && markup`<div class="columns">${extras.charts}</div>`}</section>`;
}

/** @param name the name of the tables among the blocks, for screen readers */
export function blockParts(blocks: readonly Block[] = [], name = '', extras: PageExtras = {}): Part {
  return selectBlocks(blocks, 'page').map((block) => renderBlock(block, name, extras));
}

function renderBlock(block: Block, name: string, extras: PageExtras): Part {
  switch (block.kind) {
    case 'section':
      return sectionPart(block, extras);
    case 'alarm':
      return markup`<div class="${block.tone === 'doubtful' ? 'alarm doubtful' : 'alarm'}" role="note"><p><strong>${block.label.toLowerCase()}</strong> ${block.text}</p>${blockParts(block.below, name, extras)}</div>`;
    case 'paragraph':
      return renderParagraph(block, extras);
    case 'verbatim':
      return renderVerbatim(block);
    case 'list':
      return renderList(block, extras);
    case 'table':
      return [
        blockTable(name, block, extras),
        block.rows.length > 0 && renderParagraph({ text: block.caption ?? '', tone: 'faint' }, extras),
      ];
    // Each page has a header and a banner of its own.
    case 'outcome':
    case 'sides':
    case 'heading':
    case 'gap':
    case 'drawing':
      return undefined;
  }
}

function toneClass(tone: Tone | undefined): Part {
  return tone !== undefined && markup` class="${tone === 'faint' ? 'note' : tone}"`;
}

function renderParagraph({ text, label, tone }: Omit<Paragraph, 'kind'>, { link }: PageExtras): Part {
  if (plainText(text) === '') return undefined;
  return markup`<p${toneClass(tone)}>${label !== undefined && markup`<strong>${label}:</strong> `}${phraseMarkup(text, link)}</p>`;
}

function renderVerbatim({ label, lines, isFolded }: Verbatim): Part {
  if (lines.length === 0) return undefined;
  const text = markup`<pre tabindex="0" role="group" aria-label="${label}">${lines.join('\n')}</pre>`;
  return isFolded === true ? markup`<details class="note"><summary>${label}</summary>${text}</details>` : text;
}

function renderList(list: List, extras: PageExtras): Part {
  const { maxUnfolded = Infinity } = list;
  const items = list.items.map((item) => renderItem(item, list, extras));
  const folded = items.slice(maxUnfolded);
  return [
    items.length > 0 && markup`<ul>${items.slice(0, maxUnfolded)}</ul>`,
    folded.length > 0 && markup`<details><summary class="note">${folded.length} more</summary><ul>${folded}</ul></details>`,
  ];
}

function renderItem(item: Item, list: List, extras: PageExtras): Markup {
  const { marker = list.marker, tone = list.tone, markerTone = tone, body = '', paragraphs = [], detail = '' } = item;
  const isMarked = marker !== '-';
  const head = [
    isMarked && renderMark({ symbol: marker, tone: markerTone ?? 'faint' }),
    emphasise(phraseMarkup(item.text, extras.link), tone),
  ];
  const facts = (item.facts ?? [])
    .filter(({ text }) => plainText(text) !== '')
    .map((fact) => markup`<dt>${fact.label}</dt><dd${toneClass(fact.tone)}>${phraseMarkup(fact.text)}</dd>`);
  const rest = [
    [body, ...paragraphs].map((text) => renderParagraph({ text }, extras)),
    renderParagraph({ text: detail, tone: 'faint' }, extras),
    facts.length > 0 && markup`<dl class="labelled">${facts}</dl>`,
    blockParts(item.below, '', extras),
  ];
  const content = item.isFolded === true ? markup`<details><summary>${head}</summary>${rest}</details>` : [head, rest];
  return markup`<li>${content}</li>`;
}

/** A table without rows is left out. Only screen readers see `name`. */
export function blockTable(name: string, { columns, rows }: Table, { chartColumn, ...extras }: PageExtras = {}): Part {
  if (rows.length === 0) return undefined;
  const insert = <T>(all: readonly T[], added: T): readonly T[] => (chartColumn ? all.toSpliced(chartColumn.at, 0, added) : all);
  const heads = columns.map(({ head, align, above }) => ({
    head,
    isNumber: align === 'right',
    ...(above !== undefined && { above }),
  }));
  return dataTable(
    name,
    insert(heads, { head: chartColumn?.head ?? '', isNumber: false }),
    rows.map((row, at) => {
      const cells = columns.map((_, column) => renderCell(asMarkedCell(row.cells[column] ?? '')));
      const below = blockParts(row.below, name, extras);
      return { mood: row.phase ?? '', cells: insert(cells, chartColumn?.charts[at]), below: isEmpty(below) ? undefined : below };
    }),
  );
}

function renderCell({ text, tone, mark }: MarkedCell): Part {
  return [mark && renderMark(mark), emphasise(withHangingMark(plainText(text)), tone)];
}

function renderMark({ symbol, tone, word }: Mark): Markup {
  return markup`<strong class="${tone}"><span aria-hidden="true">${symbol}</span>${word !== undefined && markup`<span class="unseen">${word}:</span>`}</strong> `;
}

function emphasise(content: Part, tone: Tone | undefined): Part {
  if (tone === undefined) return content;
  return tone === 'faint' ? markup`<span class="note">${content}</span>` : markup`<strong class="${tone}">${content}</strong>`;
}

/** Lets the mark hang in the margin of its cell, so that the digits of a column stay aligned. */
export function withHangingMark(text: string): Part {
  return text.endsWith(FEW_MARK) ? markup`${text.slice(0, -1)}<span class="few">${FEW_MARK}</span>` : text;
}
