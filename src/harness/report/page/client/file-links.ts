// A page that was sent or moved without its folder shows the names of the files there, and does not link to them.

/** Whether the page lies in the folder for which it was written. A server may publish that folder under any name. */
export function isInItsFolder(folder: string | undefined): boolean {
  if (folder === undefined || location.protocol !== 'file:') return true;
  return decodeURIComponent(location.pathname.split('/').at(-2) ?? '') === folder;
}

export function removeFileLinks(): void {
  for (const link of document.querySelectorAll('a[href]'))
    if (!/^(#|[a-z]+:)/i.test(link.getAttribute('href') ?? '')) link.replaceWith(...link.childNodes);
}
