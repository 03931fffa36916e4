// Statistical tests that tell real failure rates from chance. A scenario has many subjects (operations, requests and checks), and
// some are tried only a few times. Simply comparing each share of failures with a limit would therefore fail healthy systems by
// chance.

import type { Tally } from '../result/parts/subjects.ts';

/** Maximum probability of a false alarm: that a test reports a failure rate which is really within its limit. */
const FALSE_ALARM = 0.001;

type Counts = Pick<Tally, 'failed' | 'tried'>;

/** Whether the share of failures is significantly above `allowed` (one-sided binomial test). */
export function exceeds({ failed, tried }: Counts, allowed: number): boolean {
  if (failed <= tried * allowed) return false;
  const logFirst = logChoose(tried, failed) + failed * Math.log(allowed) + (tried - failed) * Math.log1p(-allowed);
  return isUnlikely(logFirst, failed, tried, (k) => ((tried - k) / (k + 1)) * (allowed / (1 - allowed)));
}

/** Whether the share of failures is significantly higher in `after` (Fisher's exact test, one-sided). */
export function hasRisen(before: Counts, after: Counts): boolean {
  if (after.failed * before.tried <= before.failed * after.tried) return false;
  const [all, failed] = [before.tried + after.tried, before.failed + after.failed];
  const logFirst = logChoose(after.tried, after.failed) + logChoose(before.tried, before.failed) - logChoose(all, failed);
  const ratio = (k: number): number => ((after.tried - k) * (failed - k)) / ((k + 1) * (before.tried - failed + k + 1));
  return isUnlikely(logFirst, after.failed, Math.min(after.tried, failed), ratio);
}

/**
 * Whether the probabilities of `first` to `last` failures add up to less than FALSE_ALARM.
 * @param ratio the probability of k + 1 failures, divided by that of k
 */
function isUnlikely(logFirst: number, first: number, last: number, ratio: (k: number) => number): boolean {
  let term = Math.exp(logFirst);
  let sum = term;
  for (let k = first; k < last && term > 0; k++) {
    term *= ratio(k);
    sum += term;
  }
  return sum < FALSE_ALARM;
}

function logChoose(n: number, k: number): number {
  return logFactorial(n) - logFactorial(k) - logFactorial(n - k);
}

/** Stirling's series, which is within 0.01 % of the factorial from 2 on. */
function logFactorial(n: number): number {
  return n < 2 ? 0 : n * Math.log(n) - n + Math.log(2 * Math.PI * n) / 2 + 1 / (12 * n) - 1 / (360 * n ** 3);
}
