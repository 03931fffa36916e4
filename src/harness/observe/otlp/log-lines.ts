// An OTLP log record as lines of a log.

import { stamped } from '../../systems/members/log-time.ts';
import type { LogRecord } from './requests.ts';

/** Names of the log levels. Each covers four severity numbers, starting at 1. */
const LEVELS = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'];
/** A time further than this from ours is from a wrong clock, or in a wrong unit. */
const FURTHEST_MS = 3_600_000;

/** Lines after the first are indented, so that a reader keeps them together. */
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
