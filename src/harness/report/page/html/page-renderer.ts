// Lays out the blocks of a report as HTML.

import {
  type Block,
  type Item,
  type List,
  type Paragraph,
  type Row,
  type Section,
  type Table,
  type Tone,
  type Verbatim,
  asMarkedCell,
  selectBlocks,
  type Outcome,
} from '../../text/layout/block.ts';
import { capitalise, plainText, type Phrase, quoteSentence } from '../../text/layout/phrase.ts';
import type { FileLink } from './file-link.ts';
import { type Markup, type Part, isEmpty, markup } from './markup.ts';
import { phraseMarkup } from './phrase-markup.ts';
import { dataTable, type TableLayout } from './tables.ts';
import { emphasise, hasContent, renderCell, renderMark } from './cell-markup.ts';

/** The parts of a section that only the page has. */
export interface PageExtras extends TableLayout {
  readonly link?: FileLink;
  /** Charts that follow the blocks. */
  readonly charts?: Part;
  /** A column of small charts or links, with one for each row of the section's table. `at` is its position. */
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
    // Each page has a header of its own, and chooses what `outcomeBanner` encloses.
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
  const { maxUnfolded = Infinity, isBoxed = false } = list;
  const items = list.items.map((item) => (isBoxed ? renderBox(item, list) : renderItem(item, list, extras)));
  const enclose = (some: Part): Markup => markup`<ul${isBoxed && markup` class="findings"`}>${some}</ul>`;
  const folded = items.slice(maxUnfolded);
  return [
    items.length > 0 && enclose(items.slice(0, maxUnfolded)),
    folded.length > 0 && markup`<details><summary class="note">${folded.length} more</summary>${enclose(folded)}</details>`,
  ];
}

function renderBox({ text, body = '', detail = '', evidence = [], onward, isFolded }: Item, { marker }: List): Markup {
  const below = [
    renderParagraph({ text: body }, {}),
    renderParagraph({ text: detail, tone: 'faint' }, {}),
    evidence.length > 0 && markup`<ul class="evidence">${listItems(evidence.map(quoteSentence))}</ul>`,
  ];
  return markup`<li class="${marker === '?' ? 'finding open' : 'finding'}"><p class="sentence">${phraseMarkup(text)}</p>
${isFolded === true && !isEmpty(below) ? markup`<details class="note"><summary>Evidence</summary>${below}</details>` : below}
${onward !== undefined && markup`<p class="onward">${phraseMarkup(onward)}</p>`}</li>`;
}

function listItems(texts: readonly Phrase[]): Part {
  return texts.map((text) => markup`<li>${phraseMarkup(text)}</li>`);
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

/** A table without rows is left out, and so is an unnamed column without content. Only screen readers see `name`. */
export function blockTable(name: string, table: Table, { chartColumn, ...extras }: PageExtras = {}): Part {
  const { columns, rows } = chartColumn === undefined ? joinMarksToNames(table) : table;
  if (rows.length === 0) return undefined;
  const isBlank = columns.map(({ head }, at) => at > 0 && head === '' && rows.every(({ cells }) => !hasContent(cells[at])));
  const last = isBlank.lastIndexOf(false);
  const arrange = <T>(all: readonly T[], chart: T): T[] => {
    const arranged = all.filter((_, at) => !isBlank[at]);
    if (chartColumn === undefined) return arranged;
    const before = isBlank.slice(0, chartColumn.at).filter((each) => !each).length;
    return arranged.toSpliced(before, 0, chart);
  };
  const heads = columns.map(({ head, pageHead = head, align, above }) => ({
    head: pageHead,
    isNumber: align === 'right',
    ...(above !== undefined && { above }),
  }));
  const notes = [...new Set(rows.flatMap(({ note }) => note?.text ?? []))];
  const lines = rows.map(({ cells, note, details = [], below, phase = '' }, at) => {
    const footnote = note?.text !== undefined && markup`<sup>${notes.indexOf(note.text) + 1}</sup>`;
    const shown = columns.map((_, column): Part => [renderCell(cells[column]), column === last && footnote]);
    const more = [details.length > 0 && markup`<ul>${listItems(details)}</ul>`, blockParts(below, name, extras)];
    return { mood: phase, cells: arrange(shown, chartColumn?.charts[at]), below: isEmpty(more) ? undefined : more };
  });
  return [
    dataTable(name, arrange(heads, { head: chartColumn?.head ?? '', isNumber: false }), lines, extras),
    notes.length > 0 && markup`<ol class="note">${listItems(notes)}</ol>`,
  ];
}

/** The first column names a row, and stays in view on a phone. If it has only marks, they move into the second column. */
function joinMarksToNames(table: Table): Table {
  const [, second, ...others] = table.columns;
  if (second === undefined) return table;
  const rows: Row[] = [];
  for (const row of table.rows) {
    const [first = '', name = '', ...cells] = row.cells;
    const { text, mark } = asMarkedCell(first);
    if (mark === undefined || plainText(text) !== '') return table;
    rows.push({ ...row, cells: [{ ...asMarkedCell(name), mark }, ...cells] });
  }
  return { ...table, columns: [{ ...second, align: 'left' }, ...others], rows };
}

/** Renders a table whose rows have a term, its value, and perhaps an explanation. */
export function definitionList({ rows }: Pick<Table, 'rows'>): Markup {
  const entries = rows.map(
    ({ cells: [term, ...rest] }) =>
      markup`<div><dt>${renderCell(term)}</dt><dd>${rest.map((cell) => [renderCell(cell), ' '])}</dd></div>`,
  );
  return markup`<dl class="answers">${entries}</dl>`;
}

/** @param state replaces the exit code of a command that has not ended */
export function outcomeBanner(outcome: Outcome, below: Part, state = `exit code ${outcome.exitCode}`): Markup {
  // As in Markdown, an undecided gate must not look like one that has found a regression.
  const { symbol, tone } = outcome.emoji === '❔' ? { symbol: '?', tone: 'doubtful' } : outcome;
  return markup`<div class="outcome ${tone}"><p><strong><span class="seal">${symbol}</span> ${outcome.words}</strong> <span class="note whole">${state}</span></p>
${below}</div>`;
}
