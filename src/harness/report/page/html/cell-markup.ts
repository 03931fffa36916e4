// Renders the cells of a block's table as HTML.

import { formatCount } from '../../../../runtime/numbers.ts';
import { FEW_MARK } from '../../text/figures/headline.ts';
import { type Mark, type MarkedCell, type Tone, asMarkedCell } from '../../text/layout/block.ts';
import { type Phrase, plainText } from '../../text/layout/phrase.ts';
import { type Markup, type Part, markup } from './markup.ts';
import { phraseMarkup } from './phrase-markup.ts';

export function renderCell(cell: Phrase | MarkedCell = ''): Part {
  const { text, tone, pageTone = tone, mark, aside, tooltip, badges = [] } = asMarkedCell(cell);
  const content = [
    mark && renderMark(mark),
    aside !== undefined && markup`<span class="note">${aside}</span> `,
    emphasise(withHangingMark(text), pageTone),
    badges.map(
      ({ name, count, isBad }) =>
        markup`<span class="${isBad ? 'status failed' : 'status'}"><b>${name}</b> ${formatCount(count)}</span> `,
    ),
  ];
  return tooltip === undefined ? content : markup`<span title="${tooltip}">${content}</span>`;
}

export function hasContent(cell: Phrase | MarkedCell = ''): boolean {
  const { text, mark, aside, badges = [] } = asMarkedCell(cell);
  return plainText(text) !== '' || mark !== undefined || aside !== undefined || badges.length > 0;
}

export function renderMark({ symbol, tone, word }: Mark): Markup {
  return markup`<strong class="${tone}"><span aria-hidden="true">${symbol}</span>${word !== undefined && markup`<span class="unseen">${word}:</span>`}</strong> `;
}

export function emphasise(content: Part, tone: Tone | undefined): Part {
  if (tone === undefined) return content;
  return tone === 'faint' ? markup`<span class="note">${content}</span>` : markup`<strong class="${tone}">${content}</strong>`;
}

/** Lets the mark hang in the margin of its cell, so that the digits of a column stay aligned. */
function withHangingMark(cell: Phrase): Part {
  const text = plainText(cell);
  return text.endsWith(FEW_MARK) ? markup`${text.slice(0, -1)}<span class="few">${FEW_MARK}</span>` : phraseMarkup(cell);
}
