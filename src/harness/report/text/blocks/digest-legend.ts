// The legend for the digest at the end of a shortened query.

import { RANK } from '../layout/fit-screen.ts';
import { type Paragraph, paragraph } from '../layout/block.ts';
import { phrase, quote } from '../layout/phrase.ts';

/** Is empty if none of the texts has a shortened query. A full screen drops the legend first. */
export function digestLegend(texts: readonly string[]): Paragraph {
  const [digest] = texts.flatMap((text) => /(?<= )#[\da-f]{8}(?=`|$)/.exec(text)?.[0] ?? []);
  if (digest === undefined) return paragraph('');
  return paragraph(phrase`A mark such as ${quote(digest)} is not SQL: it tells shortened queries apart.`, {
    tone: 'faint',
    shortening: { rank: RANK.aside, explains: digest },
  });
}
