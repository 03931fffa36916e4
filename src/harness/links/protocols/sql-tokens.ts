// Splits SQL into names and signs. The text must have passed `maskSqlValues`, so that it has no strings and no comments.

const NAME = String.raw`"[^"]+"|\x60[^\x60]+\x60|[\w$\x80-\uffff]+`;
/** The pattern of a name with its qualifiers, such as `shop."Orders".id`. */
export const QUALIFIED_NAME: string = String.raw`(?:${NAME})(?:\.(?:${NAME}))*`;

const TOKEN = new RegExp(String.raw`${QUALIFIED_NAME}|[<>=!]+|\S`, 'g');
const NAME_START = new RegExp(`^(?:${NAME})`);
const NAME_PART = new RegExp(NAME, 'g');

/** A keyword, a qualified name and a comparison operator are one token each. So is every other character but white space. */
export function splitSqlTokens(sql: string): string[] {
  return sql.match(TOKEN) ?? [];
}

/** Whether a token is a name or a keyword. */
export function isWord(token: string): boolean {
  return NAME_START.test(token);
}

/** Returns the parts of a qualified name, without their quotes. */
export function splitName(name: string): string[] {
  return (name.match(NAME_PART) ?? []).map(unquote);
}

export function unquote(text: string): string {
  return text.replaceAll(/["`]/g, '');
}
