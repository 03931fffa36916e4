// Renders a comparison for the terminal.

import type { Comparison } from '../../../result/documents/comparison.ts';
import { comparisonBlocks } from '../blocks/comparison.ts';
import { sideBySideBlocks } from './comparison-side-by-side.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';
import type { TextOptions } from '../layout/text.ts';

export interface ComparisonTextOptions extends TextOptions {
  /** Whether to list times without a clear change. Default: false, which only counts them. */
  readonly all?: boolean;
}

/** Returns text that ends in a newline. Text from results cannot contain terminal escapes. */
export function renderComparison(
  compared: Comparison | Comparison[],
  { all = false, ...options }: ComparisonTextOptions,
): string {
  return renderForTerminal(
    Array.isArray(compared) ? sideBySideBlocks(compared, { all }) : comparisonBlocks(compared, { all }),
    options,
  );
}
