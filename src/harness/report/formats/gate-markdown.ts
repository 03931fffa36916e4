// Renders a gate as Markdown, for a comment on a pull request.

import type { Gate } from '../../result/documents/gate.ts';
import { gateBlocks } from '../text/blocks/gate.ts';
import { isQuiet } from '../text/gate/gate-changes.ts';
import { COMMENT, renderMarkdown } from './markdown-renderer.ts';

/**
 * Starts with an HTML comment that says whether anything changed, so that a script can comment only on changes. Ends in a
 * newline. Benchmarks and scenarios that did not change are folded away.
 */
export function renderGateMarkdown(gate: Gate): string {
  return `<!-- windtunnel: ${hasNews(gate) ? 'changed' : 'unchanged'} -->\n\n${renderMarkdown(gateBlocks(gate), COMMENT)}`;
}

function hasNews({ exit, subjects, counts, broken, warnings = [], scenarios = [] }: Gate): boolean {
  if (scenarios.some(({ addedRoutes, removedRoutes }) => addedRoutes ?? removedRoutes)) return true;
  const isUnchanged = subjects.every((each) => isQuiet(each) || each.verdict === 'undecided');
  return (
    exit.code !== 0 || !isUnchanged || counts.some(({ verdict }) => verdict !== 'same') || broken.length + warnings.length > 0
  );
}
