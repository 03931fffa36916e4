// The legend for the digest at the end of a shortened query.

import { type Paragraph, paragraph } from '../layout/block.ts';
import { phrase, quote } from '../layout/phrase.ts';

/** Returns the digest of the first shortened query. A text is a query, or a sentence that quotes one. */
export function findDigest(texts: readonly string[]): string | undefined {
  return texts.flatMap((text) => /(?<= )#[\da-f]{8}(?=`|$)/.exec(text)?.[0] ?? [])[0];
}

export function digestLegend(digest: string | undefined): Paragraph {
  const text = digest === undefined ? '' : phrase`A mark such as ${quote(digest)} is not SQL: it tells shortened queries apart.`;
  return paragraph(text, { tone: 'faint' });
}
