// The tokens of SQL that we must tell apart. Follows SQLite's tokenize.c.

export interface Token {
  readonly kind:
    | 'word'
    /** 'text', "name", `name`, [name] or x'00' */
    | 'quoted'
    | 'unterminated'
    | 'number'
    | 'parameter'
    | 'named-parameter'
    | 'open'
    | 'close'
    | 'comma'
    | 'semicolon'
    | 'other';
  readonly start: number;
  readonly end: number;
  /** A bare word in upper case, or a named parameter as written. */
  readonly word?: string;
  /** 12 for the parameter ?12. */
  readonly number?: number;
}

/** Spaces, or a comment. */
const BLANK = /[ \t\n\f\r\uFEFF]+|--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)/y;
const QUOTED: Readonly<Record<string, RegExp>> = {
  "'": /'(?:[^']|'')*'/y,
  '"': /"(?:[^"]|"")*"/y,
  '`': /`(?:[^`]|``)*`/y,
  '[': /\[[^\]]*\]/y,
};
const BLOB = /[xX]'[^']*'/y;
const NUMBER = /[0-9][0-9A-Za-z_.]*/y;
const WORD = /[A-Za-z_\x80-\uFFFF][A-Za-z0-9_$\x80-\uFFFF]*/y;
const NUMBERED_PARAMETER = /\?([0-9]*)/y;
const NAMED_PARAMETER = /[:@$#][A-Za-z0-9_$\x80-\uFFFF]+/y;
const PUNCTUATION = new Map(Object.entries({ '(': 'open', ')': 'close', ',': 'comma', ';': 'semicolon' } as const));

/** Returns all tokens except spaces and comments. Never throws. */
export function scan(sql: string): Token[] {
  const tokens: Token[] = [];
  let start = 0;
  const match = (pattern: RegExp) => {
    pattern.lastIndex = start;
    return pattern.exec(sql);
  };
  while (start < sql.length) {
    // Most tokens of long SQL are punctuation, which needs no pattern.
    const kind = PUNCTUATION.get(sql.charAt(start));
    if (kind !== undefined) {
      tokens.push({ kind, start, end: ++start });
      continue;
    }
    const blank = match(BLANK);
    if (blank !== null) {
      start += blank[0].length;
      continue;
    }
    const token = readToken(sql, start, match);
    tokens.push(token);
    start = token.end;
  }
  return tokens;
}

function readToken(sql: string, start: number, match: (pattern: RegExp) => RegExpExecArray | null): Token {
  const character = sql.charAt(start);
  const quote = QUOTED[character];
  if (quote !== undefined) {
    const quoted = match(quote);
    if (quoted === null) return { kind: 'unterminated', start, end: sql.length };
    return { kind: 'quoted', start, end: start + quoted[0].length };
  }
  const blob = match(BLOB);
  if (blob !== null) return { kind: 'quoted', start, end: start + blob[0].length };
  const word = match(WORD);
  if (word !== null) return { kind: 'word', start, end: start + word[0].length, word: word[0].toUpperCase() };
  const number = match(NUMBER);
  if (number !== null) return { kind: 'number', start, end: start + number[0].length };
  const parameter = match(NUMBERED_PARAMETER);
  if (parameter !== null) {
    const end = start + parameter[0].length;
    return parameter[1] === ''
      ? { kind: 'parameter', start, end }
      : { kind: 'parameter', start, end, number: Number(parameter[1]) };
  }
  const named = match(NAMED_PARAMETER);
  if (named !== null) return { kind: 'named-parameter', start, end: start + named[0].length, word: named[0] };
  return { kind: 'other', start, end: start + 1 };
}

/** Returns the words in the expressions of all columns' DEFAULT, in upper case. */
export function wordsInDefaults(sql: string): Set<string> {
  const words = new Set<string>();
  let depth = 0;
  let previous: string | undefined;
  for (const { kind, word } of scan(sql)) {
    if (depth > 0 || previous === 'DEFAULT') {
      if (word !== undefined) words.add(word);
      if (kind === 'open') depth++;
      if (kind === 'close' && depth > 0) depth--;
    }
    previous = word;
  }
  return words;
}
