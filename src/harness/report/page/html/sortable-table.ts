// A table that readers can sort by a column. `client/sort.ts` does the sorting.

import { type Markup, markup, type Part } from './markup.ts';

export interface SortableColumn<Row> {
  readonly head: string;
  readonly isNumber?: boolean;
  readonly cell: (row: Row) => Part;
  /** Returns what the column is sorted by. A column without this function cannot be sorted. */
  readonly value?: (row: Row) => number | string | undefined;
}

/**
 * Renders the table. Rows are sorted within their group, whose name becomes a class. Only screen readers see `caption`.
 * @param groups rows beyond `maxShown` are hidden until `client/filter.ts` shows them
 * @param details returns the content that a row opens below itself, if it has any
 */
export function sortableTable<Row>(
  caption: string,
  columns: readonly SortableColumn<Row>[],
  groups: readonly { readonly name: string; readonly rows: readonly Row[]; readonly maxShown?: number }[],
  details?: (row: Row) => Part,
): Markup {
  const heads = columns.map(
    ({ head, isNumber, value }) =>
      markup`<th scope="col" class="${isNumber === true ? 'n' : 't'}">${value === undefined ? head : markup`<button type="button">${head}</button>`}</th>`,
  );
  const cells = (row: Row): Markup[] =>
    columns.map(({ isNumber, cell, value }, at) => {
      const attributes = markup`class="${isNumber === true ? 'n' : 't'}" data-value="${value?.(row)}"`;
      return at === 0 ? markup`<th scope="row" ${attributes}>${cell(row)}</th>` : markup`<td ${attributes}>${cell(row)}</td>`;
    });
  const below = (content: Part): Part =>
    content !== undefined && markup`<tr class="detail"><td colspan="${columns.length}">${content}</td></tr>`;
  const bodies = groups
    .filter(({ rows }) => rows.length > 0)
    .map(
      ({ name, rows, maxShown = Infinity }) =>
        markup`<tbody class="${`of-${name}`}">${rows.map(
          (row, at) => markup`<tr${at >= maxShown && markup` hidden`}>${cells(row)}</tr>${below(details?.(row))}
`,
        )}</tbody>`,
    );
  return markup`<div class="scroll long" tabindex="0" role="region" aria-label="${caption}"><table class="sortable">
<caption class="unseen">${caption}</caption>
<thead><tr>${heads}</tr></thead>${bodies}</table></div>`;
}
