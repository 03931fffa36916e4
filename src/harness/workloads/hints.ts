// Collects hints about requests that are probably wrong, but that may also be meant so. They become notes of the result.

import { nameRequestOfLoad } from '../result/shown-names.ts';

/** Limit on the hints of one load in one generator, because a mistake in a shared header affects every request. */
const MAX_HINTS = 5;

/** What JavaScript makes of a missing or wrong value in a template, as a whole segment or parameter of a URL. */
const MISSING_IN_URL = /[/=,](undefined|NaN|\[object(?:%20|\+| )\w+\]|%5Bobject\+\w+%5D)(?=$|[/?&,.;])/;
/** The same in the value of a header, such as 'Bearer undefined' or 'sid=undefined'. */
const MISSING_IN_HEADER = /(?:^|[ =:])(undefined|\[object \w+\]|(?<=^(?:Bearer|Token) )null)(?=$|[;:,])/i;

export class Hints {
  readonly #load: string;
  /** The sentences, by their topic. */
  readonly #sentences = new Map<string, string>();

  constructor(load: string) {
    this.#load = load;
  }

  /**
   * Keeps the first hint on each topic.
   * @param request the name of the request
   * @param topic hints with the same topic have the same cause. Default: the request and the hint
   */
  add(request: string, hint: string, topic = `${request} ${hint}`): void {
    if (this.#sentences.size < MAX_HINTS && !this.#sentences.has(topic))
      this.#sentences.set(topic, `${nameRequestOfLoad(request, this.#load)}: ${hint}`);
  }

  /** Adds the result of `findMissingValue`, if there is one. */
  addMissingValue(request: string, hint: string | undefined): void {
    if (hint !== undefined) this.add(request, hint, hint);
  }

  notes(): string[] {
    return [...this.#sentences.values()];
  }
}

/**
 * Returns a hint if a URL, a header or gRPC metadata was made from a value that was not set.
 * @param path with its query
 */
export function findMissingValue(path: string, headers: Readonly<Record<string, unknown>>): string | undefined {
  const found = locateMissingValue(path, headers);
  return found && describeMissing(found.place, found.text);
}

export interface MissingValue {
  /** The URL or a header, in words. */
  readonly place: string;
  /** The text that was sent, such as 'undefined' or 'NaN'. */
  readonly text: string;
}

/** Like `findMissingValue`, but returns the parts of the hint. */
export function locateMissingValue(path: string, headers: Readonly<Record<string, unknown>>): MissingValue | undefined {
  const inUrl = MISSING_IN_URL.exec(path)?.[1];
  if (inUrl !== undefined) return { place: 'the URL', text: decodeURIComponent(inUrl.replace('+', ' ')) };
  for (const name in headers) {
    const value = String(headers[name]);
    const plain = value.startsWith('Basic ') ? Buffer.from(value.slice('Basic '.length), 'base64').toString() : value;
    const found = MISSING_IN_HEADER.exec(plain)?.[1];
    if (found !== undefined) return { place: `the header ${name.toLowerCase()}`, text: found };
  }
  return undefined;
}

function describeMissing(place: string, value: string): string {
  return `${place} contains '${value}', so a variable or a field of a response is probably missing or misspelled`;
}
