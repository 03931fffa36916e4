// Renders a comparison as markdown for a pull request. Unchanged numbers are folded away.

import { type Comparison, type Measurement, perOperation } from '../../result/comparison.ts';
import {
  causeTexts,
  correctnessTexts,
  countsText,
  openingOf,
  quantityText,
  ratioIntervalText,
  ratioText,
  sideText,
  speedText,
  verdictCounts,
} from './comparison-words.ts';
import { byEffect, isChange } from './comparison-text.ts';
import { movedCountsGrid } from './counts-markdown.ts';
import { code, folded, grid } from './markdown.ts';
import { formatBytes } from '../../../runtime/numbers.ts';
import { plainDeep } from './text.ts';

/** Ends in a newline. Text from results cannot become markup, links, mentions or columns. */
export function renderComparisonMarkdown(original: Comparison): string {
  const comparison = plainDeep(original);
  const { correctness, measurements, counts, differences, onlyInBase, onlyInHead, exit, base, head } = comparison;
  const changed = byEffect(measurements.filter(isChange));
  const rest = measurements.filter((each) => !isChange(each));
  const moved = counts.filter(({ verdict }) => verdict !== 'same');
  const speed = speedText(comparison);
  const { symbol, words } = openingOf(comparison);
  const causes = causeTexts(comparison, code);
  const blocks = [
    `**Windtunnel ${symbol === '✓' ? '✅' : `${symbol === '✗' ? '❌' : '⚠️'} ${words}`}** · times: ${verdictCounts(measurements).join(', ') || 'none in both'} · ${countsText(counts)}`,
    `${code(sideText(base))} → ${code(sideText(head))}`,
    causes.length > 0 && causes.map((text) => `- ${text}`).join('\n'),
    correctness.length > 0 && [...exit.reasons, ...correctnessTexts(comparison)].map((reason) => `- ${code(reason)}`).join('\n'),
    differences.length > 0 &&
      folded(
        'Another environment',
        grid(
          ['', 'base', 'head', 'matters'],
          differences.map(({ what, base: one, head: other, matters }) => [code(what), code(one), code(other), matters]),
        ),
      ),
    moved.length > 0 && movedCountsGrid(moved),
    changed.length > 0 && timesGrid(changed),
    (onlyInBase.length > 0 || onlyInHead.length > 0) &&
      [
        ...(onlyInBase.length > 0 ? [`Only in base: ${onlyInBase.map(code).join(', ')}`] : []),
        ...(onlyInHead.length > 0 ? [`Only in head: ${onlyInHead.map(code).join(', ')}`] : []),
      ].join('\n\n'),
    rest.length > 0 && folded(`Other times (${rest.length})`, timesGrid(rest)),
    counts.length > moved.length &&
      folded(
        `Counts that are the same (${counts.length - moved.length})`,
        grid(
          ['count per operation', ''],
          counts
            .filter(({ verdict }) => verdict === 'same')
            .map((each) => [code(`${each.benchmark} ${each.count}`), perOperation(each.head)]),
        ),
      ),
    comparison.allocations.length > 0 &&
      folded(
        'Allocated per operation (measured, not gated)',
        grid(
          ['benchmark', 'base', 'head', 'ratio'],
          comparison.allocations.map(({ benchmark, base: one, head: other }) => [
            code(benchmark),
            formatBytes(one),
            formatBytes(other),
            one === 0 ? '–' : ratioText(other / one),
          ]),
        ),
      ),
    `<sub>${[comparison.onTimes, ...(speed === undefined ? [] : [speed])].join(' ')}</sub>`,
  ];
  return `${blocks.filter((block) => block !== false).join('\n\n')}\n`;
}

function timesGrid(measurements: readonly Measurement[]): string {
  return grid(
    ['', 'base', 'head', 'ratio', 'corrected', 'interval', ''],
    measurements.map((each) => [
      code(`${each.name} ${each.metric}`),
      quantityText(each, each.base?.value),
      quantityText(each, each.head?.value),
      ratioText(each.ratio),
      ratioText(each.corrected),
      ratioIntervalText(each.ratioInterval),
      each.verdict + (each.reason === undefined ? '' : `: ${code(each.reason)}`),
    ]),
  );
}
