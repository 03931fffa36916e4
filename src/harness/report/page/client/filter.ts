// Hides the routes whose names or findings lack a word that the reader has typed.

export function filterOnInput(): void {
  document.addEventListener('input', filterAgain);
}

/** Applies the filters, also after an update of the live page. */
export function filterAgain(): void {
  for (const filter of document.querySelectorAll('.filter')) {
    const words = filter.querySelector('input')?.value.toLowerCase().match(/\S+/g) ?? [];
    const rows = [...(filter.parentElement?.querySelectorAll<HTMLTableRowElement>('.of-request > tr:not(.detail)') ?? [])];
    for (const row of rows) row.hidden = !words.every((word) => row.cells[0]?.textContent.toLowerCase().includes(word));
    const shown = rows.filter(({ hidden }) => hidden === false).length;
    filter.querySelector('output')?.replaceChildren(`${words.length === 0 ? '' : `${shown} of `}${rows.length} routes`);
  }
}
