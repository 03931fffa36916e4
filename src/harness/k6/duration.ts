import { attempt } from '../../runtime/attempt.ts';
import { parseDuration } from '../../runtime/duration.ts';

const DAY_MS = 86_400_000;

/**
 * Reads a duration of k6, in milliseconds. Unlike ours, it may have days, and a number as text.
 * @param what names the value in the error
 * @throws TypeError
 */
export function parseK6Duration(given: unknown, what: string): number {
  const text = typeof given === 'string' ? given.trim().replace('µs', 'us') : undefined;
  const [, days = '0', rest = ''] = /^(?:(\d+)d)?(.*)$/s.exec(text ?? '') ?? [];
  const written = text === undefined ? given : /^\d+(\.\d+)?$/.test(rest) ? Number(rest) : rest === '' && text !== '' ? 0 : rest;
  const ms = typeof written === 'number' || typeof written === 'string' ? attempt(() => parseDuration(written)) : undefined;
  if (ms === undefined) throw new TypeError(`${what} must be a duration such as '30s' or '1m30s', not ${JSON.stringify(given)}`);
  return Number(days) * DAY_MS + ms;
}
