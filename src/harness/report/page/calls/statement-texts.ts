// Puts the whole text of each statement on the page once, because hundreds of routes may share it. `client/statements.ts` shows it
// in the other places.

import { type Markup, markup } from '../html/markup.ts';

export class StatementTexts {
  readonly #idPrefix: string;
  readonly #ids = new Map<string, string>();

  constructor(idPrefix: string) {
    this.#idPrefix = idPrefix;
  }

  /** Returns the statement with a button that copies it. */
  show(text: string): Markup {
    const known = this.#ids.get(text);
    const id = known ?? `${this.#idPrefix}-${this.#ids.size}`;
    this.#ids.set(text, id);
    const block = known === undefined ? markup`<pre id="${id}">${text}</pre>` : markup`<pre data-text-of="${id}"></pre>`;
    return markup`<div class="statement">${block}<button type="button" class="copy">Copy</button></div>`;
  }
}
