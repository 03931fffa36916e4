// Parts of markdown for pull requests. Text from results must not become markup.

/** Aligns the first and last columns left, and numbers right. */
export function grid(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const rule = heads.map((_, at) => (at === 0 || at === heads.length - 1 ? '---' : '--:'));
  return [heads, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

export function folded(title: string, content: string): string {
  return `<details><summary>${title}</summary>\n\n${content}\n\n</details>`;
}

/**
 * Formats text from results as code, in which mentions and issue numbers have no effect. Special
 * characters become entities, so they cannot be markup or links.
 */
export function code(text: string): string {
  const escaped = text.replaceAll(
    /[^\p{L}\p{N} ,%()/–·→-]|\.(?!\d)|(?<!\d)\./gu,
    (character) => `&#${character.codePointAt(0)};`,
  );
  return `<code>${escaped}</code>`;
}

/**
 * Like `code`, but readable as raw text. It must not stand in a block of HTML. A text that could
 * end the span, its line or its cell of a table is left to `code`.
 */
export function codeSpan(text: string): string {
  return /^\s*$|[`|\\\p{C}\p{Zl}\p{Zp}]/u.test(text) ? code(text) : `\`${text}\``;
}
