// Chooses the line of a member's log that best explains a failure.

import { fit } from '../../../runtime/plain-text.ts';
import type { LogPattern } from '../../result/parts/members.ts';
import type { ScenarioResult } from '../../result/schema.ts';

const MAX_LINE_LENGTH = 180;
/** An access log only repeats the status that the load has seen. */
const ACCESS_LINE = /HTTP 5\d\d$/;
const EXCEPTION_LINE = /^[\w.$]*(?:Error|Exception|\.[A-Z]\w+): /;
/** A frame of Node or the JVM, of Python, of PHP, and the head of a stack of Go. */
const STACK_FRAME = /^\s+at \S|^\s+File ".+", line \d|^#\d+ \S|^goroutine \d+ \[/m;

/** Whether the runtime or the framework says that no code has handled the error. */
export function isUncaught({ example }: LogPattern): boolean {
  return /\b(?:uncaught|unhandled)|^panic: |\bpanic serving\b|^Exception in thread\b/im.test(example);
}

export function isException(logged: LogPattern): boolean {
  return isUncaught(logged) || (logged.level === 'error' && STACK_FRAME.test(logged.example));
}

/** Quotes the first exception among these patterns, or else the first pattern. */
export function quoteLoggedError(patterns: NonNullable<ScenarioResult['logPatterns']>): string[] {
  const candidates = patterns
    .filter(({ pattern }) => !ACCESS_LINE.test(pattern))
    .map((each) => ({ ...each, exception: findExceptionLine(each.example) }));
  const found = candidates.find(({ exception }) => exception !== undefined) ?? candidates[0];
  if (found === undefined) return [];
  const [first = ''] = found.example.split('\n');
  // The message of a line in JSON may come after the cut.
  const line = found.exception ?? (first.startsWith('{') ? found.pattern : first);
  return [`\`${found.member}\` logged: ${fit(line.trim().replaceAll('`', ''), MAX_LINE_LENGTH)}`];
}

export function findExceptionLine(text: string): string | undefined {
  return text.split('\n').findLast((line) => EXCEPTION_LINE.test(line));
}
