// Renders a comparison as Markdown, for a comment on a pull request.

import type { Comparison } from '../../result/documents/comparison.ts';
import { comparisonBlocks } from '../text/blocks/comparison.ts';
import { COMMENT, renderMarkdown } from './markdown-renderer.ts';

/** Returns text that ends in a newline. Numbers that did not change are folded away. */
export function renderComparisonMarkdown(comparison: Comparison): string {
  return renderMarkdown(comparisonBlocks(comparison, { all: true }), COMMENT);
}
