// The last line of a comparison, which says how much was compared and judged.

import { formatCount, plural } from '../../../../runtime/numbers.ts';
import {
  CHECKED_TOPIC,
  FILTERED_TOPIC,
  isCompared,
  REFERENCE_TOPIC,
  TIMED_TOPIC,
  UNCHECKED_TOPIC,
} from '../../../compare/recorded/comparison-questions.ts';
import { REQUEST_TOPIC } from '../../../compare/recorded/request-questions.ts';
import type { Comparison } from '../../../result/documents/comparison.ts';
import type { Question } from '../../../result/parts/questions.ts';
import { describeCoverage } from '../../../verdict/questions.ts';
import { sum } from '../../../../runtime/sum.ts';

/** Topics that have a sentence of their own. Timed benchmarks are among the timings. */
const DESCRIBED_TOPICS = new Set([
  'result',
  CHECKED_TOPIC,
  FILTERED_TOPIC,
  REFERENCE_TOPIC,
  REQUEST_TOPIC,
  TIMED_TOPIC,
  UNCHECKED_TOPIC,
]);

export function describeComparisonCoverage(comparisons: readonly Comparison[]): string {
  const all = comparisons.flatMap(({ questions = [] }) => questions);
  const about = (topic: string): Question[] => all.filter((each) => each.topic === topic);
  const others = all.filter(({ topic }) => !DESCRIBED_TOPICS.has(topic));
  // '2 of 2 results' only means that both are whole, but would read as if all their figures were judged.
  const hasBrokenResult = about('result').some(({ answer, figure }) => answer !== 'held' && figure === undefined);
  const unchecked = countNames(about(UNCHECKED_TOPIC));
  const ofReference = countNames(about(REFERENCE_TOPIC));
  const filtered = countNames(about(FILTERED_TOPIC));
  return [
    describeTimings(comparisons),
    describeCoverage(hasBrokenResult ? [...about('result'), ...others] : others),
    describeCorrectness(about(CHECKED_TOPIC)),
    unchecked > 0 && `${plural(unchecked, 'scenario')} ${unchecked === 1 ? 'has' : 'have'} no correctness check to judge.`,
    ofReference > 0 &&
      `Left out: ${plural(ofReference, 'scenario')} of Windtunnel's own reference system, which HEAD did not run.`,
    filtered > 0 && `--filter leaves out ${plural(filtered, 'scenario or benchmark', 'scenarios or benchmarks')}.`,
  ]
    .filter(Boolean)
    .join(' ');
}

function describeTimings(comparisons: readonly Comparison[]): string {
  const times = comparisons.flatMap(({ measurements }) => measurements);
  if (times.length === 0) return '';
  const compared = times.filter(isCompared);
  const surveyed = sum(comparisons, ({ survey = [] }) => survey.length);
  const besides = surveyed === 0 ? '' : `, not counting the survey's ${formatCount(surveyed)}`;
  const total = `Compared: ${formatCount(compared.length)} of ${plural(times.length, 'timing')}${besides}.`;
  const few = compared.filter(({ part, base, head }) => part !== undefined && !(base?.interval95 && head?.interval95)).length;
  if (few === 0) return total;
  return `${total} ${formatCount(few)} of them ${few === 1 ? 'has' : 'have'} too few samples for a verdict: repeat both runs with a longer --duration.`;
}

function describeCorrectness(questions: readonly Question[]): string {
  const total = countNames(questions);
  if (total === 0) return '';
  const open = countNames(questions.filter(({ answer }) => answer !== 'held' && answer !== 'failed'));
  const skipped = countNames(questions.filter((each) => each.answer === 'not answered' && each.accepted !== undefined));
  const skip = skipped === 0 ? '' : `; --skip leaves out ${formatCount(skipped)}`;
  return `Correctness was judged in ${formatCount(total - open)} of ${plural(total, 'scenario')}${skip}.`;
}

function countNames(questions: readonly Question[]): number {
  return new Set(questions.map(({ name }) => name)).size;
}
