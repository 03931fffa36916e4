// Renders a comparison as Markdown, for a comment on a pull request.

import type { Comparison } from '../../result/documents/comparison.ts';
import { comparisonBlocks } from '../text/blocks/comparison.ts';
import { sideBySideBlocks } from '../text/comparison/comparison-side-by-side.ts';
import { COMMENT, renderMarkdown } from './markdown-renderer.ts';

/** Returns text that ends in a newline. Numbers that did not change are folded away. */
export function renderComparisonMarkdown(compared: Comparison | Comparison[]): string {
  const options = { all: true };
  return renderMarkdown(
    Array.isArray(compared) ? sideBySideBlocks(compared, options) : comparisonBlocks(compared, options),
    COMMENT,
  );
}
