// A table that readers can sort by a column. `client/sort.ts` does the sorting.

import { type Markup, markup, type Part } from './markup.ts';
import { type Table, asMarkedCell } from '../../text/layout/block.ts';
import { renderCell } from './cell-markup.ts';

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

/** The interactive parts of a block's table. `at` is the position of a row in the block. */
export interface RowExtras {
  /** The groups of rows, in their order. */
  readonly groups: readonly { readonly name: string; readonly maxShown?: number }[];
  /** Replaces the first cell of a row. */
  readonly heading: (at: number) => Part;
  readonly details: (at: number) => Part;
}

/** Renders the table of a block. A column can be sorted if one of its cells has a value. */
export function sortableBlockTable(caption: string, { columns, rows }: Table, { groups, heading, details }: RowExtras): Markup {
  const positions = [...rows.keys()];
  const sortable = columns.map(({ head, pageHead = head, align }, column): SortableColumn<number> => {
    const cells = rows.map((row) => asMarkedCell(row.cells[column] ?? ''));
    return {
      head: pageHead,
      isNumber: align === 'right',
      cell: column === 0 ? heading : (at) => renderCell(cells[at]),
      ...(cells.some(({ value }) => value !== undefined) && { value: (at) => cells[at]?.value }),
    };
  });
  const filled = groups.map((group) => ({ ...group, rows: positions.filter((at) => rows[at]?.group === group.name) }));
  return sortableTable(caption, sortable, filled, details);
}
