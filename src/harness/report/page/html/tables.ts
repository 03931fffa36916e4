// Tables. Wide ones scroll separately, also by keyboard.

import { type Markup, markup, type Part } from './markup.ts';

export interface Column {
  readonly head: string;
  /** Common heading for neighbouring columns with the same text. */
  readonly above?: string;
  /** Whether to align right, with digits of equal width. */
  readonly isNumber?: boolean;
}

export function numberColumns(heads: readonly string[], above?: string): Column[] {
  return heads.map((head) => ({ head, isNumber: true, ...(above !== undefined && { above }) }));
}

export interface Row {
  readonly cells: readonly Part[];
  /** Extra content that is shown below the row's cells, across the whole table. */
  readonly below?: Part;
  readonly mood?: string;
}

/** A longer table scrolls within its own box, so that the page stays short. */
const MAX_UNSCROLLED_ROWS = 60;

export interface TableLayout {
  /** Whether a phone wraps each row into several lines, so that its last cell needs no sideways scrolling. Default false. */
  readonly wrapsRows?: boolean | undefined;
}

/** Renders a table. The first cell of each row is its heading. Only screen readers see `caption`. */
export function dataTable(
  caption: string,
  columns: readonly Column[],
  rows: readonly Row[],
  { wrapsRows = false }: TableLayout = {},
): Markup {
  const align = (at: number) => (columns[at]?.isNumber === true ? 'n' : 't');
  // A wrapped row has no headings above it, so each cell carries its own.
  const label = (at: number): Part => wrapsRows && markup` data-head="${columns[at]?.head}"`;
  const cell = (part: Part, at: number) =>
    at === 0
      ? markup`<th scope="row" class="${align(at)}">${part}</th>`
      : markup`<td class="${align(at)}"${label(at)}>${part}</td>`;
  return markup`<div class="${rows.length > MAX_UNSCROLLED_ROWS ? 'scroll long' : 'scroll'}" tabindex="0" role="region" aria-label="${caption}"><table${wrapsRows && markup` class="wraps-rows"`}>
<caption class="unseen">${caption}</caption>
<thead>${headsAbove(columns)}<tr>${columns.map(({ head }, at) => markup`<th scope="col" class="${align(at)}">${head}</th>`)}</tr></thead>
<tbody>${rows.map(
    ({ cells, below, mood }) => markup`<tr class="${mood ?? ''}">${cells.map(cell)}</tr>
${below !== undefined && markup`<tr class="below"><td colspan="${columns.length}">${below}</td></tr>`}`,
  )}</tbody></table></div>`;
}

function headsAbove(columns: readonly Column[]): Part {
  if (columns.every(({ above }) => above === undefined)) return undefined;
  const begins = [...columns.keys()].filter((at) => at === 0 || columns[at]?.above !== columns[at - 1]?.above);
  return markup`<tr>${begins.map((at, number) => {
    const span = (begins[number + 1] ?? columns.length) - at;
    const above = columns[at]?.above;
    return above === undefined
      ? markup`<td colspan="${span}"></td>`
      : markup`<th scope="colgroup" class="above" colspan="${span}">${above}</th>`;
  })}</tr>`;
}

/** Lists names and values side by side. Leaves out entries without a value. */
export function figures(entries: readonly (readonly [name: string, value: string | undefined, mood?: string])[]): Markup {
  return markup`<dl class="figures">${entries.map(
    ([name, value, mood]) => value !== undefined && markup`<div class="${mood ?? ''}"><dt>${name}</dt><dd>${value}</dd></div>`,
  )}</dl>`;
}
