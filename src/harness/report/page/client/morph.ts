// Updates a part of the page in place, and keeps the reader's focus, scrolling and open details.
//
// idiomorph and morphdom match elements without an id by their tag alone. When a chart appears during a run, they give it the
// element of its neighbour, together with the state that the reader left there.

/** Selects the chart elements, which the browser code fills. An update changes only their captions. */
const DRAWN = '[data-chart], [data-heat]';

/** Attributes that identify an element. */
const NAMES = ['id', 'class', 'data-title', 'data-roles'] as const;

/** Gives `old` the attributes and content of `next`. May move nodes out of `next`. */
export function morph(old: Element, next: Element): void {
  // The browser code fills the hint on zooming, which is empty in every update.
  if (old.matches('.zoom')) return;
  morphAttributes(old, next);
  if (!old.matches(DRAWN)) morphChildren(old, next);
  else morph(old.querySelector('figcaption') as Element, next.querySelector('figcaption') as Element);
}

function morphAttributes(old: Element, next: Element): void {
  const keeps = (name: string) => name === 'open' && old instanceof HTMLDetailsElement;
  for (const name of old.getAttributeNames()) if (!next.hasAttribute(name) && !keeps(name)) old.removeAttribute(name);
  for (const name of next.getAttributeNames()) {
    const value = next.getAttribute(name) as string;
    if (old.getAttribute(name) !== value && !keeps(name)) old.setAttribute(name, value);
  }
}

/**
 * Updates the children of `old` to match those of `next`. Both lists of children have the same order, so the search for each
 * child starts after the previous match.
 */
function morphChildren(old: Element, next: Element): void {
  let at: ChildNode | null = old.firstChild;
  for (const child of Array.from(next.childNodes)) {
    const same = findAlike(at, child);
    if (same === null) {
      old.insertBefore(child, at);
      continue;
    }
    at = removeUntil(at, same);
    if (same instanceof Element) morph(same, child as Element);
    else if (same.nodeValue !== child.nodeValue) same.nodeValue = child.nodeValue;
    at = same.nextSibling;
  }
  removeUntil(at, null);
}

function findAlike(from: ChildNode | null, wanted: ChildNode): ChildNode | null {
  for (let node = from; node !== null; node = node.nextSibling) if (isAlike(node, wanted)) return node;
  return null;
}

function isAlike(one: ChildNode, other: ChildNode): boolean {
  if (one.nodeName !== other.nodeName) return false;
  if (!(one instanceof Element && other instanceof Element)) return true;
  return NAMES.every((name) => one.getAttribute(name) === other.getAttribute(name));
}

/** Removes all nodes before `until`, and returns `until`. */
function removeUntil(from: ChildNode | null, until: ChildNode | null): ChildNode | null {
  let node = from;
  while (node !== null && node !== until) {
    const following: ChildNode | null = node.nextSibling;
    node.remove();
    node = following;
  }
  return until;
}
