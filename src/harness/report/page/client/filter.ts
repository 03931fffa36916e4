// Hides the routes or benchmarks whose names or findings lack a word that the reader has typed.

export function filterOnInput(): void {
  document.addEventListener('input', filterAgain);
}

/** Applies the filters, also after sorting and after an update of the live page. */
export function filterAgain(): void {
  for (const filter of document.querySelectorAll<HTMLElement>('.filter')) {
    const { rows: selector = '.of-request > tr:not(.detail)', noun = 'routes' } = filter.dataset;
    const words = filter.querySelector('input')?.value.toLowerCase().match(/\S+/g) ?? [];
    const rows = [...(filter.parentElement?.querySelectorAll<HTMLTableRowElement>(selector) ?? [])];
    const limit = Number(filter.querySelector<HTMLInputElement>('input:checked')?.value ?? Infinity);
    const matching = rows.filter((row) => words.every((word) => row.cells[0]?.textContent.toLowerCase().includes(word)));
    const shown = new Set(matching.slice(0, limit));
    for (const row of rows) row.hidden = !shown.has(row);
    filter
      .querySelector('output')
      ?.replaceChildren(`${words.length === 0 ? '' : `${matching.length} of `}${rows.length} ${noun}`);
  }
}
