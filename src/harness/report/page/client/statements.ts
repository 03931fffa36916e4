// Fills in the statements that the page has elsewhere, and copies a statement to the clipboard.

export function serveStatements(): void {
  // The event `toggle` does not bubble, so it is captured.
  document.addEventListener('toggle', ({ target }) => fillTexts(target as Element), true);
  document.addEventListener('click', ({ target }) => {
    const button = (target as Element).closest('button.copy');
    if (button?.previousElementSibling) void copy(button.previousElementSibling, button);
  });
}

function fillTexts(parent: Element): void {
  for (const block of parent.querySelectorAll<HTMLElement>('[data-text-of]'))
    block.textContent = document.getElementById(block.dataset['textOf'] ?? '')?.textContent ?? '';
}

async function copy(block: Element, button: Element): Promise<void> {
  for (const other of document.querySelectorAll('button.copy[aria-live]')) other.textContent = 'Copy';
  button.ariaLive = 'polite';
  try {
    await navigator.clipboard.writeText(block.textContent);
    button.textContent = 'Copied';
  } catch {
    // A page that is served over plain HTTP has no clipboard.
    getSelection()?.selectAllChildren(block);
    button.textContent = 'Selected: press Ctrl+C';
  }
}
