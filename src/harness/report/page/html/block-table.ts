// Renders a table of the text reports on a page, so that the screen, Markdown and the page share its definition.

import { asMarkedCell, type MarkedCell, type Table } from '../../text/layout/block.ts';
import { plainText } from '../../text/layout/phrase.ts';
import { FEW_MARK } from '../../text/figures/headline.ts';
import { markup, type Part } from './markup.ts';
import { dataTable } from './tables.ts';

/** A table without rows is left out. Only screen readers see `caption`. */
export function blockTable(caption: string, { columns, rows }: Table): Part {
  if (rows.length === 0) return undefined;
  return dataTable(
    caption,
    columns.map(({ head, align }) => ({ head, isNumber: align === 'right' })),
    rows.map(({ cells, phase = '' }) => ({ mood: phase, cells: cells.map(asMarkedCell).map(renderCell) })),
  );
}

function renderCell({ text, tone }: MarkedCell): Part {
  const content = withHangingMark(plainText(text));
  if (tone === undefined) return content;
  return tone === 'faint' ? markup`<span class="note">${content}</span>` : markup`<strong class="${tone}">${content}</strong>`;
}

/** Lets the mark hang in the margin of its cell, so that the digits of a column stay aligned. */
export function withHangingMark(text: string): Part {
  return text.endsWith(FEW_MARK) ? markup`${text.slice(0, -1)}<span class="few">${FEW_MARK}</span>` : text;
}
