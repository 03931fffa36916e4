// Shows the ordinary words in which the URLs of one run differ, as in ?q=mug and ?q=tea. Without them, a report could not tell
// those URLs apart. All other values of a query stay hidden, because a password may be a word too.

import { decoded, secretsOfEnvironment, shownUrl } from './hidden-values.ts';
import { looksRandom } from './random-text.ts';
import { isTokenName, PERSONAL } from './secret-names.ts';

const WORDS = /^\p{L}\p{Ll}{0,19}([ _-]\p{L}\p{Ll}{0,19}){0,2}$/u;
const QUERY = /(?<=\?)[^#]*/;

/** Returns `shown` with those words of `url` that tell it from the other URLs. */
export type ShowWords = (shown: string, url: string) => string;

export function findQueryWords(urls: readonly string[]): ShowWords {
  /** The positions of the fields to show, for each URL. */
  const positions = new Map<string, number[]>();
  for (const alike of Map.groupBy(new Set(urls), (url) => shownUrl(url)).values()) {
    if (alike.length === 1) continue;
    const queries = alike.map(splitQuery);
    const telling = [...(queries[0] ?? []).keys()].filter((at) => {
      const fields = new Set(queries.map((query) => query[at] ?? ''));
      return fields.size > 1 && [...fields].every(isOrdinary);
    });
    for (const url of alike) positions.set(url, telling);
  }
  return (shown, url) => {
    const telling = positions.get(url);
    if (telling === undefined) return shown;
    const own = splitQuery(url);
    const fields = splitQuery(shown).map((field, at) => (telling.includes(at) ? own[at] : field));
    return shown.replace(QUERY, () => fields.join('&'));
  };
}

function splitQuery(url: string): string[] {
  return QUERY.exec(url)?.[0].split('&') ?? [];
}

function isOrdinary(field: string): boolean {
  const [name = '', value = '', ...rest] = field.split('=').map(decoded);
  if (rest.length > 0 || isTokenName(name) || PERSONAL.test(name)) return false;
  return WORDS.test(value) && !looksRandom(value) && !secretsOfEnvironment(process.env).includes(value);
}
