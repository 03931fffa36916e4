// Matches the elements of parse5 against CSS selectors, with the package css-select.

import type * as CssSelect from 'css-select';
import { attempt } from '../../../../runtime/attempt.ts';
import { onDemand } from '../../../../runtime/on-demand.ts';
import { attributeOf, hasAttribute, type HtmlElement, textOf } from '../../../workloads/clients/html/elements.ts';

export type Matcher = (element: HtmlElement) => boolean;

export const loadCssSelect: () => typeof CssSelect = onDemand('css-select');

export function childrenOf(parent: HtmlElement['parentNode']): HtmlElement[] {
  return parent?.childNodes.filter((node) => 'tagName' in node) ?? [];
}

/** Returns the earlier siblings, the nearest first. */
export function siblingsBefore(element: HtmlElement): HtmlElement[] {
  const siblings = childrenOf(element.parentNode);
  return siblings.slice(0, siblings.indexOf(element)).reverse();
}

export function siblingsAfter(element: HtmlElement): HtmlElement[] {
  const siblings = childrenOf(element.parentNode);
  return siblings.slice(siblings.indexOf(element) + 1);
}

type HtmlNode = HtmlElement['childNodes'][number];

const ADAPTER: NonNullable<CssSelect.Options<HtmlNode, HtmlElement>['adapter']> = {
  isTag: (node) => 'tagName' in node,
  getAttributeValue: attributeOf,
  hasAttrib: hasAttribute,
  getName: ({ tagName }) => tagName.toLowerCase(),
  getParent: ({ parentNode }) => parentNode as HtmlElement | null,
  getChildren: (node) => ('childNodes' in node ? node.childNodes : []),
  getSiblings: (node) => node.parentNode?.childNodes ?? [node],
  getText: (node) => ('tagName' in node ? textOf(node) : 'value' in node ? node.value : ''),
  removeSubsets: (nodes) => nodes,
};

/** Returns undefined for a selector that is wrong, or that css-select does not know. */
export function compileSelector(selector: string): Matcher | undefined {
  const { compile } = loadCssSelect();
  // In k6, :contains ignores case.
  return attempt(() => compile(selector.replaceAll(':contains(', ':icontains('), { adapter: ADAPTER, relativeSelector: false }));
}
