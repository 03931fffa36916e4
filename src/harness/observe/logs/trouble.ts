// Tells errors and warnings from other lines of a log, in the formats that common programs write.

import { jsonObjectIn } from '../../../runtime/attempt.ts';
import type { LogPattern } from '../../result/parts/members.ts';

export type Level = LogPattern['level'];

export interface Trouble {
  readonly level: Level;
  /** The line without its time, level and the like, where those are recognised. */
  readonly message: string;
}

const ERRORS = /^(?:e|f|c|err(?:or|o)?|fatal|fata|ftl|d?panic|crit(?:ical)?|severe|alert|emerg(?:ency)?|fail)$/i;
const WARNINGS = /^(?:w|warn(?:ing)?|wrn)$/i;

const UPPER = 'ERROR|ERRO|ERR|FATAL|FATA|FTL|PANIC|CRITICAL|CRIT|SEVERE|WARNING|WARN|WRN|INFO|INF|DEBUG|DBG|TRACE|TRC|NOTICE';
const LOWER = 'error|err|fatal|crit|alert|emerg|warning|warn|info|debug|trace|notice';

/** Matches the log level near the start of a line, in common log formats. The first match in the line is used. */
const LEVEL = new RegExp(
  [
    String.raw`\b(?:level|lvl|severity)="?(\w+)"?`,
    String.raw`(?<![\w/=."'-])(${UPPER})(?![\w/=."'-])`,
    // PostgreSQL's log format.
    String.raw` (LOG|DETAIL|HINT|STATEMENT|CONTEXT):  `,
    String.raw`[[<\t](${LOWER})[\]>\t]`,
    String.raw`^(${LOWER}|fail|dbug|panic):`,
    // The log formats of glog, and of etcd before 3.5.
    String.raw`^([IWEF])\d{4} [\d:.]+ `,
    String.raw`^[\d-]+ [\d:.]+ ([CEWNID]) \|`,
    // Redis's log format.
    String.raw`^\d+:[A-Z] \d+ \w+ \d+ [\d:.]+ ([#*.-]) `,
  ].join('|'),
);
/** Number of characters at the start of a line that are searched for a level. */
const HEAD = 120;

const ACCESS = /"([A-Z]+ \S+) HTTP\/[\d.]+" (\d{3})\b|^([A-Z]{3,7} \/\S*) (\d{3})\b/;
const EXCEPTION = /(?:^|[\s:])[\w.$]*(?:Error|Exception)(?: \[\w+\])?(?::|$)|\b(?:uncaught|unhandled)\b/;
/** Matches 'error' or 'exception', but not in a count or an empty field: 'errors=0', '0 failed', 'error: null'. */
const ERROR_WORDS =
  /(?<![\w/=.-]|\b(?:0|no|without) )(?:error|exception)\b(?![/.-]\w|["']?[=:] ?(?:0|null|nil|<nil>|none|false|undefined|""))/i;
const WARNING_WORDS =
  /(?<![\w/=.-]|\b0 )(?:\w*warning|failed|failure|refused|timed out|timeout exceeded|cannot|could not|unable to|econn\w+|etimedout|epipe|emfile|enospc)\b(?![=:] ?(?:0|false))/i;

// oxlint-disable-next-line no-control-regex
const COLOURS = /\u001B\[[\d;]*m/g;

export function withoutColours(line: string): string {
  return line.includes('\u001B') ? line.replaceAll(COLOURS, '') : line;
}

export function namesException(line: string): boolean {
  return EXCEPTION.test(line);
}

/** Whether a line has the form of an entry of its own, and not only words such as 'error'. */
export function beginsEntry(line: string): boolean {
  return line.startsWith('{') || LEVEL.test(line.slice(0, HEAD)) || ACCESS.test(line) || namesException(line.slice(0, 4 * HEAD));
}

/** Recognises an error or warning. Undefined for an ordinary line. If a line names its level, that level decides. */
export function troubleIn(line: string): Trouble | undefined {
  const record = line.startsWith('{') ? jsonObjectIn(line) : undefined;
  if (record !== undefined) return troubleInRecord(record);
  const match = LEVEL.exec(line.slice(0, HEAD));
  if (match !== null) {
    const level = levelOf(match.slice(1).find((word) => word !== undefined) ?? '');
    const message = line.slice(match.index + match[0].length).replace(/^[\s\]:|>-]+/, '');
    return level && { level, message: message || line };
  }
  const [, request, status, shortRequest, shortStatus] = ACCESS.exec(line) ?? [];
  const answer = status ?? shortStatus;
  if (answer !== undefined)
    return answer.startsWith('5') ? { level: 'error', message: `${request ?? shortRequest} HTTP ${answer}` } : undefined;
  const head = line.slice(0, 4 * HEAD);
  if (EXCEPTION.test(head) || ERROR_WORDS.test(head)) return { level: 'error', message: line };
  return WARNING_WORDS.test(head) ? { level: 'warning', message: line } : undefined;
}

function levelOf(level: unknown): Level | undefined {
  // pino and Bunyan write levels as numbers: 40 is a warning, and 50 an error.
  if (typeof level === 'number') return level >= 50 ? 'error' : level >= 40 ? 'warning' : undefined;
  if (typeof level !== 'string') return undefined;
  return ERRORS.test(level) ? 'error' : level === '#' || WARNINGS.test(level) ? 'warning' : undefined;
}

function troubleInRecord(record: Readonly<Record<string, unknown>>): Trouble | undefined {
  const first = (...names: string[]) => names.map((name) => record[name]).find((value) => value !== undefined && value !== null);
  const cause = first('err', 'error', 'exception', 'error.message');
  const text = typeof cause === 'object' ? (cause as { message?: unknown }).message : cause;
  const named = first('level', 'severity', 'levelname', 'lvl', 'log.level', 'LogLevel', '@l', 's');
  const level = named === undefined && typeof text === 'string' && text !== '' ? 'error' : levelOf(named);
  if (level === undefined) return undefined;
  const parts = [first('msg', 'message', 'Message', 'event', '@m', '@mt'), text].filter(
    (part) => typeof part === 'string' && part !== '',
  );
  return { level, message: [...new Set(parts)].join(': ').split('\n', 1)[0] || JSON.stringify(record) };
}
