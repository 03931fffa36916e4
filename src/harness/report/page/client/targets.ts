// Makes a link within the page unfold the sections that hide its target.

export function followLinks(): void {
  const open = () => reveal(location.hash.slice(1));
  addEventListener('hashchange', open);
  // Handle clicks too, because a second click on the same link fires no `hashchange` event.
  document.addEventListener('click', ({ target }) => {
    const link = target instanceof Element ? target.closest('a') : null;
    if (link?.hash) reveal(link.hash.slice(1));
  });
  open();
}

/** Acts like a click on a link to this id. */
export function showTarget(id: string): void {
  reveal(id);
  location.hash = id;
}

function reveal(id: string): void {
  const target = document.getElementById(id);
  for (let element: Element | null = target; element !== null; element = element.parentElement)
    if (element instanceof HTMLDetailsElement) element.open = true;
  // Scroll again, because opening the folded elements may have moved the target.
  target?.scrollIntoView();
}
