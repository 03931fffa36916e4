// The text inside a block. It keeps our own words apart from text that comes from a result, which
// each format must escape in its own way.

/** Text in a report. A plain string is Windtunnel's own wording, and an array is a sequence of phrases. */
export type Phrase = string | Quote | Series | readonly Phrase[];

export interface Quote {
  readonly quoted: string;
  readonly isName: boolean;
  /** Whether the text has names in backticks. */
  readonly hasNames?: boolean;
  /** Path of a file from the folder of the result. A page shows a link to it instead of the text. */
  readonly file?: string;
  /** Address to which the page links the text. The caller must have checked its scheme. */
  readonly href?: string;
}

export interface Series {
  readonly series: readonly Phrase[];
  readonly separator: ',' | ' ·';
}

/** Marks text that comes from a result, such as a server's message. Markdown shows it as code. */
export function quote(text: string): Quote {
  return { quoted: text, isName: false };
}

/** Like `quote`, for a name in the middle of a sentence. The terminal puts it in backticks. */
export function quoteName(name: string): Quote {
  return { quoted: name, isName: true };
}

/** Like `quote`, for the sentence of a finding. A page shows its names in backticks as code. */
export function quoteSentence(sentence: string): Quote {
  return { ...quote(sentence), hasNames: true };
}

export function quoteFile(file: string, shownPath = file): Quote {
  return { ...quote(shownPath), file };
}

export function quoteLink(text: string, href: string): Quote {
  return { ...quote(text), href };
}

/** Joins items. The terminal prefers to break lines between them. */
export function series(items: readonly Phrase[], separator: Series['separator'] = ','): Series {
  return { series: items, separator };
}

/** A template tag, as in phrase`${quote(id)} is slower`. */
export function phrase(words: readonly string[], ...values: readonly Phrase[]): Phrase {
  return words.flatMap((text, at) => [text, values[at] ?? '']);
}

export function isSeries(text: Phrase): text is Series {
  return typeof text === 'object' && 'series' in text;
}

/** Makes a string of a phrase. `renderPart` gets each of our own strings and each quote. */
export function renderPhrase(text: Phrase, renderPart: (part: string | Quote) => string): string {
  if (typeof text === 'string' || 'quoted' in text) return renderPart(text);
  const [parts, separator] = isSeries(text) ? [text.series, `${text.separator} `] : [text, ''];
  return parts.map((part) => renderPhrase(part, renderPart)).join(separator);
}

/** Returns the phrase as the terminal shows it, without colours and line breaks. */
export function plainText(text: Phrase): string {
  return renderPhrase(text, (part) => {
    if (typeof part === 'string') return part;
    return part.isName ? `\`${part.quoted}\`` : part.quoted;
  });
}

export function capitalise(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
