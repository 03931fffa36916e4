// Sorts a table by the column whose heading the reader has clicked.

interface Order {
  readonly column: number;
  readonly isAscending: boolean;
}

const orders = new WeakMap<HTMLTableElement, Order>();

/** The first click puts the largest number or the first name on top, and the next click reverses the order. */
export function sortOnClick(onSorted: () => void): void {
  document.addEventListener('click', ({ target }) => {
    const head = (target as Element).closest('table.sortable thead button')?.closest('th');
    const table = head?.closest('table');
    if (!head || !table) return;
    const before = orders.get(table);
    const isAscending = before?.column === head.cellIndex ? !before.isAscending : !head.classList.contains('n');
    orders.set(table, { column: head.cellIndex, isAscending });
    sort(table);
    onSorted();
  });
}

/** Restores the reader's order after an update of the live page. */
export function sortAgain(): void {
  document.querySelectorAll<HTMLTableElement>('table.sortable').forEach(sort);
}

function sort(table: HTMLTableElement): void {
  const order = orders.get(table);
  if (order === undefined) return;
  const { column, isAscending } = order;
  const heads = [...table.querySelectorAll('thead th')];
  for (const [at, head] of heads.entries()) head.ariaSort = at !== column ? null : isAscending ? 'ascending' : 'descending';
  const isNumber = heads[column]?.classList.contains('n') === true;
  const valueOf = (row: HTMLTableRowElement): string => row.cells[column]?.dataset['value'] ?? '';
  const compare = (a: string, b: string): number => {
    // A row without a value comes last in both directions.
    if (a === '' || b === '') return Number(a === '') - Number(b === '');
    return (isAscending ? 1 : -1) * (isNumber ? Number(a) - Number(b) : a.localeCompare(b, 'en', { numeric: true }));
  };
  for (const body of table.tBodies) {
    const rows = [...body.rows].filter((row) => !row.matches('.detail')).sort((a, b) => compare(valueOf(a), valueOf(b)));
    body.append(...rows.flatMap((row) => (row.nextElementSibling?.matches('.detail') ? [row, row.nextElementSibling] : row)));
  }
}
