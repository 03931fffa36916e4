// Finds the values and comments in SQL. Sources: "Lexical Structure" in PostgreSQL's manual, and "Language Structure" in MySQL's.

export interface SqlDialect {
  /** MySQL takes double quotes for text and `#` for a comment. It has no dollar quoting, and its comments do not nest. */
  readonly isMysql: boolean;
  /** Whether a backslash escapes a quote in an ordinary string. Both databases have a setting for that. */
  readonly hasBackslashEscapes: boolean;
}

const DOLLAR_QUOTED = String.raw`(\$(?!\d)[\w\x80-\uffff]*\$).*?(?:\1|$)`;
const PLACEHOLDER = String.raw`\$\d+|\?\d*|%s|%\(\w+\)s|(?<![:\w]):\w+|(?<![@\w])@\w+`;
const NUMBER = String.raw`(?:0[xXbBoO][\da-fA-F_]+|\.?\d[\d_]*(?:\.[\d_]*)?(?:[eE][+-]?\d+)?)`;
const BOOLEAN = String.raw`\b(?:[Tt]rue|TRUE|[Ff]alse|FALSE)\b`;
export const UUID: string = String.raw`\b[\da-fA-F]{8}(?:-[\da-fA-F]{4}){3}-[\da-fA-F]{12}\b`;

/** Returns a pattern for a quoted string. The closing quote is optional, because long statements are truncated. */
const quoted = (quote: string): string => `(?:${quote}[^${quote}]*(?:${quote}|$))+`;
/** PostgreSQL continues a string, with its escapes, in a string on the next line. */
const escaped = (quote: string): string =>
  String.raw`${quote}(?:[^${quote}\\]|\\.?|${quote}(?:[ \t\r]*\n\s*)?${quote})*(?:${quote}|$)`;

interface SqlPatterns {
  /** Matches keywords, names and punctuation, as far as they go. */
  readonly kept: RegExp;
  /** Matches a value, a comment to the end of its line, or the start of any other comment. */
  readonly masked: RegExp;
}

/** Returns the patterns of a dialect's strings, and of its comments to the end of a line. */
function listTextPatterns({ isMysql, hasBackslashEscapes }: SqlDialect): string[] {
  const text = hasBackslashEscapes ? escaped : quoted;
  if (isMysql) return [text("'"), String.raw`(?:#|--(?!\S))[^\n]*`, text('"')];
  return [text("'"), String.raw`--[^\r\n]*`, `[eE]${escaped("'")}`, DOLLAR_QUOTED];
}

/** Returns `compile` with a cache. */
function cacheByDialect<Compiled>(compile: (dialect: SqlDialect) => Compiled): (dialect: SqlDialect) => Compiled {
  const cache: Compiled[] = [];
  return (dialect) => (cache[2 * Number(dialect.isMysql) + Number(dialect.hasBackslashEscapes)] ??= compile(dialect));
}

/**
 * Returns, for each dialect, a global pattern that matches `wanted`, and also every string, quoted name and comment. A caller that
 * ignores those matches finds `wanted` only in the code of a statement.
 */
export function compileSqlSearch(...wanted: readonly string[]): (dialect: SqlDialect) => RegExp {
  const others = [quoted('"'), quoted('`'), String.raw`/\*.*?(?:\*/|$)`, ...wanted];
  return cacheByDialect((dialect) => new RegExp([...listTextPatterns(dialect), ...others].join('|'), 'gis'));
}

function compilePatterns(dialect: SqlDialect): SqlPatterns {
  const { isMysql } = dialect;
  const word = String.raw`(?![eE]'|${BOOLEAN}|${UUID})[A-Za-z_\x80-\uffff][\w$\x80-\uffff]*`;
  const kept = [String.raw`[ \n,()*=<>]|\.(?!\d)`, quoted('`'), ...(isMysql ? [] : [quoted('"')]), word];
  const masked = [String.raw`/\*`, ...listTextPatterns(dialect), PLACEHOLDER, UUID, NUMBER, BOOLEAN];
  return { kept: new RegExp(`(?:${kept.join('|')})*`, 'y'), masked: new RegExp(masked.join('|'), 'ys') };
}

const findPatterns = cacheByDialect(compilePatterns);

/** Replaces each literal and placeholder with '?', and each comment with a space. */
export function maskSqlValues(text: string, dialect: SqlDialect): string {
  const { kept, masked } = findPatterns(dialect);
  let result = '';
  let copied = 0;
  for (kept.lastIndex = 0; kept.test(text) && kept.lastIndex < text.length;) {
    const start = (masked.lastIndex = kept.lastIndex++);
    if (!masked.test(text)) continue;
    const first = text[start];
    result += text.slice(copied, start) + (first === '/' || first === '-' || first === '#' ? ' ' : '?');
    copied = kept.lastIndex = first === '/' ? findCommentEnd(text, masked.lastIndex, !dialect.isMysql) : masked.lastIndex;
  }
  return result + text.slice(copied);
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
