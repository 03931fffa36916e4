// Converts an OTLP log record to lines of a log file.

import { stamped } from '../../systems/members/log-time.ts';
import type { LogRecord } from './requests.ts';

/** Names of the log levels. Each covers four severity numbers, starting at 1. */
const LEVELS = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'];
/**
 * A record whose time differs from the arrival time by more than this has a wrong clock or unit. The arrival time is used
 * instead.
 */
const FURTHEST_MS = 3_600_000;

/** Formats a log record as lines. All lines but the first are indented, so that the log parser treats them as one entry. */
export function linesOf(record: LogRecord, arrivedWallMs: number): string[] {
  const { timeUnixNano, observedTimeUnixNano, severityNumber, severityText, body, attributes } = record;
  const ownMs = (timeUnixNano || observedTimeUnixNano) / 1e6;
  const wallMs = Math.abs(ownMs - arrivedWallMs) < FURTHEST_MS ? ownMs : arrivedWallMs;
  const level = LEVELS[Math.floor((severityNumber - 1) / 4)] ?? severityText.toUpperCase();
  const cause = ['exception.type', 'exception.message'].flatMap((name) => attributes.get(name) || []).join(': ');
  const said = body.includes(attributes.get('exception.message') ?? '') ? body : [body, cause].filter(Boolean).join(': ');
  const [first = '', ...others] = `${level} ${said}\n${attributes.get('exception.stacktrace') ?? ''}`.trim().split(/[\r\n]+/);
  return [first, ...others.map((line) => `  ${line}`)].map((line) => stamped(line, wallMs));
}
