// Renders the text of a block as HTML.

import { piecesOf } from '../../../result/parts/findings.ts';
import { type Phrase, isSeries } from '../../text/layout/phrase.ts';
import type { FileLink } from './file-link.ts';
import { type Part, markup } from './markup.ts';

/** @param link renders the files that the text names. Default: they are plain text. */
export function phraseMarkup(text: Phrase, link?: FileLink): Part {
  if (typeof text === 'string') return text;
  if (isSeries(text)) return text.series.map((each, at) => [at > 0 && `${text.separator} `, phraseMarkup(each, link)]);
  if (!('quoted' in text)) return text.map((each) => phraseMarkup(each, link));
  if (text.file !== undefined && link !== undefined) return link(text.file);
  if (text.href !== undefined) return markup`<a href="${text.href}">${text.quoted}</a>`;
  if (text.hasNames === true) return withNames(text.quoted);
  return text.isName ? markup`<code>${text.quoted}</code>` : text.quoted;
}

/** Renders the names in backticks as `<code>` elements. */
export function withNames(sentence: string): Part {
  return piecesOf(sentence).map(({ text, isName }) => (isName ? markup`<code>${text}</code>` : text));
}
