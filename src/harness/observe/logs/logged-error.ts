// Chooses the line of a member's log that best explains a failure.

import { fit } from '../../../runtime/plain-text.ts';
import type { ScenarioResult } from '../../result/schema.ts';

const MAX_LINE_LENGTH = 180;
/** An access log only repeats the status that the load has seen. */
const ACCESS_LINE = /HTTP 5\d\d$/;
const EXCEPTION_LINE = /^[\w.$]*(?:Error|Exception|\.[A-Z]\w+): /;

/** Quotes the first exception among these patterns, or else the first pattern. */
export function quoteLoggedError(patterns: NonNullable<ScenarioResult['logPatterns']>): string[] {
  const candidates = patterns
    .filter(({ pattern }) => !ACCESS_LINE.test(pattern))
    .map((each) => ({ ...each, exception: each.example.split('\n').findLast((line) => EXCEPTION_LINE.test(line)) }));
  const found = candidates.find(({ exception }) => exception !== undefined) ?? candidates[0];
  if (found === undefined) return [];
  const [first = ''] = found.example.split('\n');
  // The message of a line in JSON may come after the cut.
  const line = found.exception ?? (first.startsWith('{') ? found.pattern : first);
  return [`\`${found.member}\` logged: ${fit(line.trim().replaceAll('`', ''), MAX_LINE_LENGTH)}`];
}
