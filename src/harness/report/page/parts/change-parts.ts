// The top of the pages of `compare`, `history` and the gate: the verdict, the largest change, and the rows.

import { plural } from '../../../../runtime/numbers.ts';
import type { Phrase } from '../../text/layout/phrase.ts';
import { byImportance, type Change, changeSentence, findLargest, changesTable } from '../../text/comparison/change.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { phraseMarkup } from '../html/phrase-markup.ts';
import type { Outcome } from '../../text/layout/block.ts';
import { blockParts, blockTable, definitionList, outcomeBanner } from '../html/page-renderer.ts';

const BAR_WIDTH = 160;

export interface ChangeSummary {
  readonly outcome: Outcome;
  readonly changes: readonly Change[];
  /** The sentence below the verdict. Default: the largest of `changes`. */
  readonly lead?: Phrase | undefined;
  /** Reasons and warnings that no row shows. */
  readonly reasons: readonly Phrase[];
  readonly facts: readonly (readonly [name: string, text: string])[];
  /** The headings of the two columns of values. */
  readonly sides: readonly [string, string];
}

export function changeSummary({ outcome, changes, lead, reasons, facts, sides }: ChangeSummary): Markup {
  const largest = findLargest(changes);
  const sentence = lead ?? (largest && changeSentence(largest));
  const below = [
    sentence !== undefined && markup`<p class="largest">${phraseMarkup(sentence)}</p>`,
    blockParts([{ kind: 'list', marker: '-', items: reasons.map((text) => ({ text })) }]),
  ];
  const { shown = [], folded = [] } = Object.groupBy(byImportance(changes), ({ isFolded }) => (isFolded ? 'folded' : 'shown'));
  const title = plural(folded.length, shown.length > 0 ? 'other figure' : 'figure');
  const rest = markup`<summary>${title}</summary>${tableWithBars('Other figures', folded, sides)}`;
  return markup`<div class="board one compared">${outcomeBanner(outcome, below)}
<article class="verdicts">${definitionList({ rows: facts.map((cells) => ({ cells })) })}</article></div>
${
  changes.length > 0 &&
  markup`<section class="card changes">${shown.length > 0 && markup`<h2>Changes <span class="note">the worst first</span></h2>${tableWithBars('Changes', shown, sides)}`}
${folded.length > 0 && (shown.length > 0 ? markup`<details>${rest}</details>` : markup`<details open>${rest}</details>`)}</section>`
}`;
}

/** @param changes sorted by importance, as the rows of their table are */
function tableWithBars(caption: string, changes: readonly Change[], sides: ChangeSummary['sides']): Part {
  const whole = changesTable(caption, changes, '');
  const heads: Record<string, string> = { BASE: sides[0], HEAD: sides[1] };
  const columns = whole.columns.map((column) => ({ ...column, head: heads[column.head] ?? column.head }));
  const at = columns.findIndex(({ head }) => head === 'change') + 1;
  return blockTable(
    caption,
    { ...whole, columns },
    { wrapsRows: true, chartColumn: { at, head: sides.join(', then '), charts: changes.map(bars) } },
  );
}

/** Draws both values as bars that start at zero. The bar of the larger value has the full length. */
function bars({ base: { value: base }, head: { value: head }, direction }: Change): Part {
  if (base === undefined || head === undefined || base + head === 0) return undefined;
  const length = (value: number): string => ((BAR_WIDTH * value) / Math.max(base, head)).toFixed(1);
  return markup`<svg class="pair ${direction}" width="${BAR_WIDTH}" height="14" aria-hidden="true"><rect class="base" width="${length(base)}" height="6"/><rect class="head" y="8" width="${length(head)}" height="6"/></svg>`;
}
