// The last line of a comparison, which says how much was compared and judged.

import { formatCount, plural } from '../../../../runtime/numbers.ts';
import { isCompared, UNCHECKED_TOPIC } from '../../../compare/recorded/comparison-questions.ts';
import type { Comparison } from '../../../result/documents/comparison.ts';
import { describeCoverage } from '../../../verdict/questions.ts';

export function describeComparisonCoverage(comparisons: readonly Comparison[]): string {
  const times = comparisons.flatMap(({ measurements }) => measurements);
  const {
    results = [],
    unchecked = [],
    others = [],
  } = Object.groupBy(
    comparisons.flatMap(({ questions = [] }) => questions),
    ({ topic }) => (topic === 'result' ? 'results' : topic === UNCHECKED_TOPIC ? 'unchecked' : 'others'),
  );
  // '2 of 2 results' only means that both are whole, but would read as if all their figures were judged.
  const hasBrokenResult = results.some(({ answer, figure }) => answer !== 'held' && figure === undefined);
  const scenarios = new Set(unchecked.map(({ name }) => name)).size;
  return [
    times.length > 0 && `Compared: ${formatCount(times.filter(isCompared).length)} of ${plural(times.length, 'timing')}.`,
    describeCoverage(hasBrokenResult ? [...results, ...others] : others),
    scenarios > 0 && `${plural(scenarios, 'scenario')} ${scenarios === 1 ? 'has' : 'have'} no correctness check to judge.`,
  ]
    .filter(Boolean)
    .join(' ');
}
