// Removes the values from statements, paths and names, so that calls of one kind share a name.

/** Longest name of a part, without its service. */
const MAX_CHARACTERS = 160;
/** Maximum length of a list of columns. A longer one would push the table's name out of the shortened statement. */
const MAX_COLUMN_CHARACTERS = 30;

const COMMENT = String.raw`--[^\n]*|/\*.*?(?:\*/|$)`;
const DOLLAR_QUOTED = String.raw`\$(?<tag>[a-z_]*)\$.*?(?:\$\k<tag>\$|$)`;
const PLACEHOLDER = String.raw`\$\d+|\?\d*|%s|%\(\w+\)s|(?<![:\w]):\w+|(?<![@\w])@\w+`;
const NUMBER = String.raw`(?<![\w$])(?:0x[\da-f]+|\d+(?:\.\d+)?(?:e[+-]?\d+)?)\b|\b(?:true|false)\b`;
const UUID = String.raw`\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b`;

/** Returns a pattern for a quoted SQL string. The closing quote is optional, because long statements are truncated. */
const quoted = (quote: string): string => `${quote}(?:[^${quote}]|${quote}${quote})*(?:${quote}|$)`;
const escaped = (quote: string): string => String.raw`${quote}(?:[^${quote}\\]|\\.?|${quote}${quote})*(?:${quote}|$)`;

function tokens(name: string, texts: readonly string[]): RegExp {
  const values = [...texts, PLACEHOLDER, UUID, NUMBER].join('|');
  return new RegExp(`(?<comment>${COMMENT})|(?<name>${name})|${values}`, 'gis');
}

const STANDARD = tokens(`${quoted('"')}|${quoted('`')}`, [String.raw`\be${escaped("'")}`, quoted("'"), DOLLAR_QUOTED]);
/** MySQL takes double quotes for text, and backslashes for escapes. */
const MYSQL = tokens(quoted('`'), [escaped("'"), escaped('"')]);

/**
 * Removes the literals of an SQL statement: 'SELECT * FROM items WHERE id IN (?)'.
 * @param system OpenTelemetry's name of the database, such as 'postgresql'
 */
export function sqlWithoutLiterals(text: string, system = ''): string {
  const bare = text
    .replaceAll(/mysql|mariadb/.test(system) ? MYSQL : STANDARD, (token, comment?: string, name?: string) =>
      comment === undefined ? (name === undefined ? '?' : token) : ' ',
    )
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/(?<=[=<>(,] ?)-\?/g, '?')
    .replaceAll(/(?<=[([]) ?\?(?: ?, ?\?)* ?(?=[)\]])/g, '?')
    .replaceAll(/\(\?\)(?: ?, ?\(\?\))+/g, '(?)')
    .replace(/[ ;]+$/, '')
    .trim();
  return shortened(
    bare.replace(/^(select )(.*?)( from )/i, (all, select: string, columns: string, from: string) =>
      columns.length > MAX_COLUMN_CHARACTERS && !/\bselect\b/i.test(columns) ? `${select}...${from}` : all,
    ),
  );
}

/** Keeps the command of a key-value store and the prefix of its key: 'GET user:?'. */
export function commandWithoutLiterals(text: string): string {
  const [command = '', key] = text.trim().split(/\s+/, 2);
  const prefix = /^[a-z_.-]+:/i.exec(key ?? '')?.[0] ?? '';
  return shortened(key === undefined ? command.toUpperCase() : `${command.toUpperCase()} ${prefix}?`);
}

/** Matches path segments that are values: numbers, ids, addresses and encoded text, but not 'v2' or 'oauth2'. */
const VALUE_SEGMENT = /^\d|\d\d|[-_:=.]\d|[@%]|\d.*[a-z].*\d/i;

/** Replaces the values in a path, as in '/orders/{id}/items'. Leaves out the query. */
export function pathWithoutLiterals(path: string): string {
  const segments = path.replace(/[?#].*/s, '').split('/');
  return shortened(segments.map((segment) => (VALUE_SEGMENT.test(segment) ? '{id}' : segment)).join('/'));
}

const VALUE_WORD = new RegExp(String.raw`${UUID}|\b(?=[a-f]*\d)[\da-f]{8,}\b|(?<![a-z\d])\d+(?:\.\d+)*(?![a-z\d])`, 'gi');

/** Replaces numbers and ids in any other text: 'load order ?'. */
export function nameWithoutLiterals(name: string): string {
  return shortened(name.replaceAll(VALUE_WORD, '?').replaceAll(/\s+/g, ' ').trim());
}

function shortened(text: string): string {
  return text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS - 1).toWellFormed()}…`;
}
