// The top of the pages of `compare`, `history` and the gate: the verdict, the largest change, and the rows.

import { plural } from '../../../../runtime/numbers.ts';
import type { Phrase } from '../../text/layout/phrase.ts';
import {
  byImportance,
  causePhrase,
  type Change,
  CHANGE_MARKS,
  changeSentence,
  findLargest,
  listStatistics,
  sizeText,
} from '../../text/comparison/change.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns } from '../html/tables.ts';
import { outcomeBanner } from './overview.ts';
import { phraseMarkup } from '../html/phrase-markup.ts';

const BAR_WIDTH = 160;

export interface ChangeSummary {
  readonly mood: 'good' | 'doubtful' | 'bad';
  readonly words: string;
  readonly exitCode: number;
  readonly changes: readonly Change[];
  /** The sentence below the verdict. Default: the largest of `changes`. */
  readonly lead?: Phrase | undefined;
  /** Reasons and warnings that no row shows. */
  readonly reasons: readonly Phrase[];
  readonly facts: readonly (readonly [name: string, text: string])[];
  /** The headings of the two columns of values. */
  readonly sides: readonly [string, string];
}

export function changeSummary({ mood, words, exitCode, changes, lead, reasons, facts, sides }: ChangeSummary): Markup {
  const largest = findLargest(changes);
  const sentence = lead ?? (largest && changeSentence(largest));
  const below = [
    sentence !== undefined && markup`<p class="largest">${phraseMarkup(sentence)}</p>`,
    reasons.length > 0 && markup`<ul>${reasons.map((reason) => markup`<li>${phraseMarkup(reason)}</li>`)}</ul>`,
  ];
  const { shown = [], folded = [] } = Object.groupBy(byImportance(changes), ({ isFolded }) => (isFolded ? 'folded' : 'shown'));
  const title = plural(folded.length, shown.length > 0 ? 'other figure' : 'figure');
  const rest = markup`<summary>${title}</summary>${changeTable('Other figures', folded, sides)}`;
  return markup`<div class="board one compared">${outcomeBanner(mood, words, exitCode, below)}
<article class="verdicts"><dl class="answers">${facts.map(([name, text]) => markup`<div><dt>${name}</dt><dd>${text}</dd></div>`)}</dl></article></div>
${
  changes.length > 0 &&
  markup`<section class="card changes">${shown.length > 0 && markup`<h2>Changes <span class="note">the worst first</span></h2>${changeTable('Changes', shown, sides)}`}
${folded.length > 0 && (shown.length > 0 ? markup`<details>${rest}</details>` : markup`<details open>${rest}</details>`)}</section>`
}`;
}

function changeTable(caption: string, changes: readonly Change[], sides: ChangeSummary['sides']): Markup {
  const statistics = listStatistics(changes);
  const notes = [...new Set(changes.flatMap(({ note }) => note ?? []))];
  const columns = [
    { head: 'name' },
    { head: 'figure' },
    ...numberColumns([...sides, 'change']),
    { head: sides.join(', then ') },
    { head: 'verdict' },
    ...numberColumns(statistics),
  ];
  const rows = changes.map((each) => {
    const { tone } = CHANGE_MARKS[each.direction];
    const marked = (text: string): Part => (tone === 'faint' ? text : markup`<strong class="${tone}">${text}</strong>`);
    const causes = (each.causes ?? []).map((cause) => markup`<li>${phraseMarkup(causePhrase(cause))}</li>`);
    return {
      cells: [
        each.name,
        each.figure,
        each.base.text,
        each.head.text,
        marked(sizeText(each)),
        bars(each),
        [marked(each.word), each.note !== undefined && markup`<sup>${notes.indexOf(each.note) + 1}</sup>`],
        ...statistics.map((head) => each.statistics?.[head]),
      ],
      below: causes.length > 0 ? markup`<ul>${causes}</ul>` : undefined,
    };
  });
  return markup`${dataTable(caption, columns, rows)}${notes.length > 0 && markup`<ol class="note">${notes.map((note) => markup`<li>${note}</li>`)}</ol>`}`;
}

/** Draws both values as bars that start at zero. The bar of the larger value has the full length. */
function bars({ base: { value: base }, head: { value: head }, direction }: Change): Part {
  if (base === undefined || head === undefined || base + head === 0) return undefined;
  const length = (value: number): string => ((BAR_WIDTH * value) / Math.max(base, head)).toFixed(1);
  return markup`<svg class="pair ${direction}" width="${BAR_WIDTH}" height="14" aria-hidden="true"><rect class="base" width="${length(base)}" height="6"/><rect class="head" y="8" width="${length(head)}" height="6"/></svg>`;
}
