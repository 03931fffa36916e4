// Removes the values from statements, paths and names, so that calls of one kind share a name. Spans and links both use it.

import { maskSqlValues, UUID } from './sql-values.ts';
import { DIGEST_LENGTH, MAX_STATEMENT_CHARACTERS, shortenStatement } from './statement-names.ts';
import { type Certainty, maskPathValues } from './path-values.ts';

/** Longest name of a part that is no statement, without its service. */
const MAX_CHARACTERS = 160;

/** A value in a list, with its sign or cast. */
const ITEM = String.raw`(?:-?\?(?:::\w+)?|null|default)`;
/** A list may lack its end, because long statements are truncated. */
const LIST = new RegExp(String.raw`(?<=[([]) ?${ITEM}(?: ?, ?${ITEM})*(?: ?(?=[)\]])|[ ,$]*$)`, 'gi');
const REPEATED_ROW = /(\((?:[^()]|\([^()]*\))*\))(?: ?, ?\1)+(?:,? ?(?:\([^)]*)?$)?/g;
/** Drivers number their savepoints, cursors and prepared statements. */
const NUMBERED_NAME =
  /(?<=^(?:(?:release |rollback to )?savepoint|release|rollback to|deallocate(?: prepare)?|declare|close|(?:fetch|move) .{0,20}(?:from|in)) )[^ ,;\d]*\d[^ ,;]*/i;
const QUOTED_NAME = '"[^"]*"?|`[^`]*`?';
const STATEMENT = new RegExp(`(?:${QUOTED_NAME}|[^;])+`, 'g');
/** A value may be a list. It ends at the next assignment. */
const ASSIGNED_VALUE = new RegExp(String.raw`(= ?| to\b ?)(?:${QUOTED_NAME}|(?!, ?(?:\w+ )?[\w.@?]+ ?:?=).)+`, 'gi');
const NAMED_VALUE =
  /^( ?(?:(?:un)?listen|notify|set (?:local |session |default )?(?:role|session authorization|schema|time zone|names|charset|character set|password for)))(?=[ "`])(?! \*).*/i;

/**
 * Removes the literals of an SQL statement: 'SELECT * FROM items WHERE id IN (?)'.
 * @param system OpenTelemetry's name of the database, such as 'postgresql'
 */
export function sqlWithoutLiterals(text: string, system = ''): string {
  const isMysql = /mysql|mariadb/.test(system);
  return nameMaskedSql(maskSqlValues(text, { isMysql, hasBackslashEscapes: isMysql }));
}

/** Shortens the result of `maskSqlValues`, so that lists of any length give the same name. */
export function nameMaskedSql(masked: string): string {
  const bare = masked
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/(?<=[=<>(,] ?)-\?/g, '?')
    .replaceAll(LIST, '?')
    .replaceAll(REPEATED_ROW, '$1')
    .replace(/(?<![ ;])[ ;]+$/, '')
    .trim()
    .replace(/\(\?$/, '(?)')
    .replace(NUMBERED_NAME, '?')
    .replaceAll(STATEMENT, maskUnquotedValues);
  return bare.length > MAX_STATEMENT_CHARACTERS ? shortenStatement(bare, MAX_STATEMENT_CHARACTERS) : bare;
}

/** Channels, roles and the values of settings need no quotes, and often name a tenant or a user. */
function maskUnquotedValues(statement: string): string {
  if (!/^ ?(?:set|listen|unlisten|notify)\b/i.test(statement)) return statement;
  // MariaDB's SET STATEMENT ... FOR is followed by an ordinary statement.
  const [, own = statement, rest = ''] = /^( ?set statement .*?)( for .*)/i.exec(statement) ?? [];
  return own.replaceAll(ASSIGNED_VALUE, '$1?').replace(NAMED_VALUE, '$1 ?') + rest;
}

const HAS_SUBCOMMAND =
  /^(?:ACL|CLIENT|CLUSTER|COMMAND|CONFIG|DEBUG|FUNCTION|LATENCY|MEMORY|MODULE|OBJECT|PUBSUB|SCRIPT|SENTINEL|SLOWLOG|XGROUP|XINFO)$/;
/** The first argument of these commands is a password, a message or a script. */
const HAS_NO_KEY = /^(?:AUTH|ECHO|PING|EVAL(?:_RO)?)$/;

/** Keeps the command of a key-value store and the prefix of its key: 'GET user:?'. */
export function commandWithoutLiterals(text: string): string {
  return nameCommand(text.trim().split(/\s+/, 8));
}

/** Like `commandWithoutLiterals`, for a command and its first arguments. */
export function nameCommand(args: readonly string[]): string {
  const [command, key] = [args[0]?.toUpperCase() ?? '', args[1]];
  if (!/^[A-Z][\w.-]{0,40}$/.test(command)) return '?';
  if (key === undefined) return command;
  // A script is named by the start of its SHA-1, which links also put in place of the script of EVAL.
  if (/^EVAL(?:SHA)?(?:_RO)?$/.test(command) && /^[\da-f]{40}$/i.test(key))
    return `${command.replace('SHA', '')} ${key.slice(0, DIGEST_LENGTH).toLowerCase()}`;
  if (/^FCALL(?:_RO)?$/.test(command) && /^\w{1,100}$/.test(key)) return `${command} ${key}`;
  if (HAS_SUBCOMMAND.test(command) && /^[a-z_-]{1,30}$/i.test(key)) return `${command} ${key.toUpperCase()}`;
  if (command.startsWith('XREAD') && args.some((arg) => /^block$/i.test(arg))) return `${command} BLOCK ?`;
  const prefix = HAS_NO_KEY.test(command) ? undefined : /^(?:[a-z_.-]{1,60}|[A-Za-z_.-]{1,19}):/.exec(key)?.[0];
  return `${command} ${prefix ?? ''}?`;
}

/** Replaces the values in a path, as in '/orders/{id}/items'. Leaves out the query. */
export function pathWithoutLiterals(path: string, certainty: Certainty = 'possible'): string {
  return shortened(maskPathValues(path.replace(/[?#].*/s, ''), certainty));
}

const VALUE_WORD = new RegExp(String.raw`${UUID}|\b(?=[a-f]*\d)[\da-f]{8,}\b|(?<![a-z\d])\d+(?:\.\d+)*(?![a-z\d])`, 'gi');

/** Replaces numbers and ids in any other text: 'load order ?'. */
export function nameWithoutLiterals(name: string): string {
  return shortened(name.replaceAll(VALUE_WORD, '?').replaceAll(/\s+/g, ' ').trim());
}

function shortened(text: string): string {
  return text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS - 1).toWellFormed()}…`;
}
