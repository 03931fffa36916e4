// HTML as a value. Inserted text is escaped unless it is Markup.

import { escapeMarkup } from '../../../../runtime/escape-markup.ts';

/** Text that is already HTML. Only `markup` and `trusted` create it. */
export class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A value that can be inserted into a `markup` template. `undefined` and `false` insert nothing. */
export type Part = Markup | string | number | undefined | false | readonly Part[];

/** Escapes all parts, for text and for attributes in double quotes. */
export function markup(pieces: TemplateStringsArray, ...parts: readonly Part[]): Markup {
  return new Markup(pieces.reduce((all, piece, at) => all + render(parts[at - 1]) + piece));
}

/** Marks our own HTML, such as an asset, as safe. Never use it for text from a run. */
export function trusted(text: string): Markup {
  return new Markup(text);
}

function render(part: Part): string {
  if (part === undefined || part === false) return '';
  if (part instanceof Markup) return part.text;
  if (typeof part === 'string') return escapeMarkup(part);
  return typeof part === 'number' ? String(part) : part.map(render).join('');
}

/** Escapes JSON so that it can neither end its `<script>` element nor begin a comment. */
export function embeddedJson(value: unknown): Markup {
  return new Markup(JSON.stringify(value).replaceAll('<', String.raw`\u003c`));
}

export function isEmpty(content: Part): boolean {
  return markup`${content}`.text === '';
}
