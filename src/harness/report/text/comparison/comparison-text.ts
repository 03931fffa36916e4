// Renders a comparison for the terminal.

import type { Comparison } from '../../../result/documents/comparison.ts';
import { comparisonBlocks } from '../blocks/comparison.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';
import type { TextOptions } from '../layout/text.ts';

export interface ComparisonTextOptions extends TextOptions {
  /** Whether to list times without a clear change. Default: false, which only counts them. */
  readonly all?: boolean;
}

/** Returns text that ends in a newline. Text from results cannot contain terminal escapes. */
export function renderComparison(comparison: Comparison, { all = false, ...options }: ComparisonTextOptions): string {
  return renderForTerminal(comparisonBlocks(comparison, { all }), options);
}
