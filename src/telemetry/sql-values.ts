// Finds the values and comments in SQL. Sources: "Lexical Structure" in PostgreSQL's manual, and "Language Structure" in MySQL's.

export interface SqlDialect {
  /** MySQL takes double quotes for text and `#` for a comment. It has no dollar quoting, and its comments do not nest. */
  readonly isMysql: boolean;
  /** Whether a backslash escapes a quote in an ordinary string. Both databases have a setting for that. */
  readonly hasBackslashEscapes: boolean;
}

const NO_NAME_BEFORE = String.raw`(?<![\w$\x80-\uffff])`;
const DOLLAR_QUOTED = String.raw`${NO_NAME_BEFORE}(\$(?!\d)[\w\x80-\uffff]*\$).*?(?:\1|$)`;
const PLACEHOLDER = String.raw`\$\d+|\?\d*|%s|%\(\w+\)s|(?<![:\w]):\w+|(?<![@\w])@\w+`;
const NUMBER = String.raw`${NO_NAME_BEFORE}(?:0[xXbBoO][\da-fA-F_]+|\.?\d[\d_]*(?:\.[\d_]*)?(?:[eE][+-]?\d+)?)`;
const BOOLEAN = String.raw`\b(?:[Tt]rue|TRUE|[Ff]alse|FALSE)\b`;
export const UUID: string = String.raw`\b[\da-fA-F]{8}(?:-[\da-fA-F]{4}){3}-[\da-fA-F]{12}\b`;

/** Returns a pattern for a quoted string. The closing quote is optional, because long statements are truncated. */
const quoted = (quote: string): string => `(?:${quote}[^${quote}]*(?:${quote}|$))+`;
/** PostgreSQL continues a string, with its escapes, in a string on the next line. */
const escaped = (quote: string): string =>
  String.raw`${quote}(?:[^${quote}\\]|\\.?|${quote}(?:[ \t\r]*\n\s*)?${quote})*(?:${quote}|$)`;

function compileTokens({ isMysql, hasBackslashEscapes }: SqlDialect): RegExp {
  const text = hasBackslashEscapes ? escaped : quoted;
  const own = isMysql
    ? [String.raw`(?:#|--(?!\S))[^\n]*`, text('"')]
    : [String.raw`--[^\r\n]*`, quoted('"'), String.raw`\b[eE]${escaped("'")}`, DOLLAR_QUOTED];
  return new RegExp([String.raw`/\*`, quoted('`'), text("'"), ...own, PLACEHOLDER, UUID, NUMBER, BOOLEAN].join('|'), 'gs');
}

const tokensByDialect: RegExp[] = [];

/** Replaces each literal and placeholder with '?', and each comment with a space. */
export function maskSqlValues(text: string, dialect: SqlDialect): string {
  const { isMysql, hasBackslashEscapes } = dialect;
  const tokens = (tokensByDialect[2 * Number(isMysql) + Number(hasBackslashEscapes)] ??= compileTokens(dialect));
  let masked = '';
  let copied = 0;
  for (let token = tokens.exec(text); token !== null; token = tokens.exec(text)) {
    const first = text[token.index];
    if (first === '`' || (first === '"' && !isMysql)) continue;
    if (first === '/') tokens.lastIndex = findCommentEnd(text, tokens.lastIndex, !isMysql);
    masked += text.slice(copied, token.index) + (first === '/' || first === '-' || first === '#' ? ' ' : '?');
    copied = tokens.lastIndex;
  }
  return masked + text.slice(copied);
}

function findCommentEnd(text: string, from: number, nests: boolean): number {
  const marks = nests ? /\/\*|\*\//g : /\*\//g;
  marks.lastIndex = from;
  for (let depth = 1; depth > 0;) {
    const mark = marks.exec(text);
    if (mark === null) return text.length;
    depth += mark[0] === '*/' ? -1 : 1;
  }
  return marks.lastIndex;
}
