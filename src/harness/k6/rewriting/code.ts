// Rewritten code, as pieces of the source and inserted text. Inserted text has no line breaks, so every line keeps its number.

/** A part of the source, by its offsets. */
export interface SourceRange {
  readonly start: number;
  readonly end: number;
}

export type Code = string | SourceRange | readonly Code[];

/** Prefix of the variables that the rewriting adds. */
export const OWN = '$wt_';

export interface RenderedCode {
  readonly text: string;
  /** Maps an offset in `text` to one in the source. Inserted text belongs to the source that follows it. */
  sourceOffset(offset: number): number;
}

export function render(code: Code, source: string): RenderedCode {
  const parts: string[] = [];
  const copies: (SourceRange & { readonly at: number })[] = [];
  let length = 0;
  const add = (piece: Code): void => {
    if (Array.isArray(piece)) return (piece as readonly Code[]).forEach(add);
    const range = piece as string | SourceRange;
    const text = typeof range === 'string' ? range : source.slice(range.start, range.end);
    if (typeof range !== 'string' && text !== '') copies.push({ start: range.start, end: range.end, at: length });
    parts.push(text);
    length += text.length;
  };
  add(code);
  return {
    text: parts.join(''),
    sourceOffset(offset) {
      const copy = copies.find(({ start, end, at }) => offset < at + end - start);
      return copy === undefined ? source.length : copy.start + Math.max(0, offset - copy.at);
    },
  };
}

/** Returns only the line breaks of a part of the source that is left out. */
export function lineBreaksIn(source: string, start: number, end: number): string {
  return source.slice(start, end).replaceAll(/[^\n\r\u2028\u2029]/g, '');
}

/** Writes a name as a string literal on one line. */
export function quote(text: string): string {
  return JSON.stringify(text).replaceAll(/[\u2028\u2029]/g, (character) => `\\u${character.charCodeAt(0).toString(16)}`);
}
