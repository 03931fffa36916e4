// Finds the responses of a recording that contain the values of its requests. Each response is read once, for all values together.

import { parseJsonWithBigInts } from '../../workloads/clients/big-json.ts';
import { attributeOf, fieldsOf, type HtmlElement } from '../../workloads/clients/html/elements.ts';
import { controlType } from '../../workloads/clients/html/forms.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { TextSearch } from '../../../runtime/text-search.ts';
import { quote } from '../source/scenario-source.ts';
import { type Entry, headerOf, type Visit } from './recording.ts';

/** Minimum length of a value to search for in responses. Shorter values would match by chance. */
export const DISTINCT = 6;
export const ID_KEY = /^id$|_id$|Id$/;
const DEEPEST = 20;

export interface ResponseReading {
  /** Writes the code that reads a value from the response in the variable `reply`. That code gives undefined if there is none. */
  read(reply: string): string;
  /** Writes the code that decodes the value that was read. */
  decode?(code: string): string;
}

/** The ways in which a page may write a value, each with the code that turns the written text back into the value. */
const ENCODINGS: readonly (readonly [encode: (value: string) => string, decode: (code: string) => string])[] = [
  [(value) => value, (code) => code],
  [(value) => encodeURIComponent(value.toWellFormed()), (code) => `decodeURIComponent(${code})`],
  [(value) => JSON.stringify(value).slice(1, -1), (code) => `JSON.parse(\`"\${${code}}"\`)`],
  [(value) => JSON.stringify(value).slice(1, -1).replaceAll('/', '\\/'), (code) => `JSON.parse(\`"\${${code}}"\`)`],
];

/** A response that contains a value. */
export interface Sighting {
  readonly visit: Visit;
  /** Position of the visit in the recording. */
  readonly position: number;
  /** Returns the best way to read the value, or undefined if there is none. */
  findReading(): ResponseReading | undefined;
}

export class ResponseIndex {
  /** The responses with each value of at least `DISTINCT` characters, in the order of the recording. */
  readonly anywhere = new Map<string, Sighting[]>();
  /** The responses to other methods than GET with each value as an id in their JSON, in the order of the recording. */
  readonly asNewId = new Map<string, Sighting[]>();
  /** For each page, the name of the hidden input that holds each id. */
  readonly hiddenIds = new Map<Visit, ReadonlyMap<string, string>>();
  readonly #wanted: ReadonlySet<string>;
  readonly #valuesBySpelling = new Map<string, string[]>();
  readonly #spellings: TextSearch;

  /** @param wanted the values that requests send */
  constructor(visits: readonly Visit[], wanted: ReadonlySet<string>) {
    this.#wanted = wanted;
    for (const value of wanted) {
      if (value.length < DISTINCT) continue;
      for (const spelling of new Set(ENCODINGS.map(([encode]) => encode(value)))) append(this.#valuesBySpelling, spelling, value);
    }
    this.#spellings = new TextSearch(this.#valuesBySpelling.keys());
    for (const [position, visit] of visits.entries()) this.#add(visit, position);
  }

  #add(visit: Visit, position: number): void {
    const { paths, idPaths } = findJsonPaths(visit.text, this.#wanted);
    if (visit.request.method !== 'GET')
      for (const [value, path] of idPaths)
        append(this.asNewId, value, { visit, position, findReading: () => readJson(value, path) });
    const fields = nameValues(visit.elements);
    if (fields.size > 0) this.hiddenIds.set(visit, findHiddenIds(visit.elements));
    const named = findNamedReadings(visit, fields, this.#wanted);
    const offsets = this.#spellings.findIn(visit.text);
    const inText = [...offsets.keys()].flatMap((spelling) => this.#valuesBySpelling.get(spelling) ?? []);
    for (const value of new Set([...paths.keys(), ...named.keys(), ...inText])) {
      if (value.length < DISTINCT) continue;
      const path = paths.get(value);
      const findReading = (): ResponseReading | undefined =>
        path === undefined ? (named.get(value) ?? findTextReading(visit.text, value, offsets)) : readJson(value, path);
      append(this.anywhere, value, { visit, position, findReading });
    }
  }
}

export function append<Item>(lists: Map<string, Item[]>, key: string, item: Item): void {
  lists.getOrInsert(key, []).push(item);
}

interface JsonPaths {
  /** The property path of each value's first place, such as '?.items?.[0]?.id'. */
  readonly paths: Map<string, string>;
  /** The same among the places whose key names an id. */
  readonly idPaths: Map<string, string>;
}

function findJsonPaths(text: string, wanted: ReadonlySet<string>): JsonPaths {
  const found: JsonPaths = { paths: new Map(), idPaths: new Map() };
  const walk = (json: unknown, path: string, depth: number): void => {
    if (typeof json !== 'object' || json === null || depth > DEEPEST) return;
    const pathOf = (key: string): string =>
      `${path}?.${Array.isArray(json) ? `[${key}]` : /^[A-Za-z_]\w*$/.test(key) ? key : `[${quote(key)}]`}`;
    for (const [key, child] of Object.entries(json)) {
      if (typeof child === 'object') {
        walk(child, pathOf(key), depth + 1);
        continue;
      }
      const value = String(child);
      if (!wanted.has(value)) continue;
      if (!found.paths.has(value)) found.paths.set(value, pathOf(key));
      if (!found.idPaths.has(value) && ID_KEY.test(key)) found.idPaths.set(value, pathOf(key));
    }
  };
  walk(
    attempt(() => parseJsonWithBigInts(text)),
    '',
    0,
  );
  return found;
}

function readJson(value: string, path: string): ResponseReading {
  const parse = /^-?\d{16,}$/.test(value) ? 'json({ bigint: true })' : 'json()';
  return { read: (reply) => `${reply}.${parse}${path}` };
}

/** Finds values in a response's final URL, its headers and the fields of its page. The first of these wins. */
function findNamedReadings(
  { chain }: Visit,
  fields: ReadonlyMap<string, string>,
  wanted: ReadonlySet<string>,
): Map<string, ResponseReading> {
  const { request, response } = chain.at(-1) as Entry;
  const readings = new Map<string, ResponseReading>();
  const add = (value: string, read: ResponseReading['read']): void => {
    if (wanted.has(value) && !readings.has(value)) readings.set(value, { read });
  };
  for (const [parameter, value] of chain.length > 1 ? new URL(request.url).searchParams : [])
    add(value, (reply) => `new URL(${reply}.url).searchParams.get(${quote(parameter)})`);
  for (const header of new Set(response.headers.map(({ name }) => name.toLowerCase())))
    add(headerOf(response, header), (reply) => `${reply}.headers[${quote(header)}]?.toString()`);
  for (const [value, field] of fields) add(value, (reply) => `htmlField(${reply}, ${quote(field)})`);
  return readings;
}

/** Returns the value that `htmlField` reads for each name. */
function readFields(elements: readonly HtmlElement[]): Map<string, string> {
  const values = new Map<string, string>();
  for (const [name, value] of elements.flatMap(fieldsOf)) if (!values.has(name)) values.set(name, value);
  return values;
}

/** Returns, for each value, the first name for which `htmlField` reads it. */
function nameValues(elements: readonly HtmlElement[]): Map<string, string> {
  const names = new Map<string, string>();
  for (const [name, value] of readFields(elements)) if (!names.has(value)) names.set(value, name);
  return names;
}

function findHiddenIds(elements: readonly HtmlElement[]): Map<string, string> {
  const inputs = elements.filter((input) => controlType(input) === 'hidden' && /id$/i.test(attributeOf(input, 'name') ?? ''));
  const values = readFields(inputs.length === 0 ? [] : elements);
  return new Map([...nameValues(inputs)].filter(([value, name]) => values.get(name) === value));
}

/** @param offsets the first offset of each spelling that the text contains */
function findTextReading(text: string, value: string, offsets: ReadonlyMap<string, number>): ResponseReading | undefined {
  for (const [encode, decode] of ENCODINGS) {
    const spelling = encode(value);
    const at = offsets.get(spelling);
    const pattern = at === undefined ? undefined : patternOf(text, spelling, at);
    if (pattern !== undefined) return { read: (reply) => `${String(pattern)}.exec(${reply}.text())?.[1]`, decode };
  }
  return undefined;
}

/** Returns a regular expression that extracts the value by the surrounding text in its tag or line. @param at its first offset */
function patternOf(text: string, value: string, at: number): RegExp | undefined {
  const end = text[at + value.length];
  if (end === undefined || /\w/.test(end)) return undefined;
  const before =
    /(?:\b(?:name|id)=)[^<>\n]*$|[^<\n]*$/.exec(
      text.slice(Math.max(0, at - 60), at).replace(/^.*(?=\bname=[^<>\n]*$)/s, ''),
    )?.[0] ?? '';
  const after = /^.[^>\n]{0,40}/s.exec(text.slice(at + value.length, at + value.length + 41))?.[0] ?? '';
  const escaped = (part: string) => part.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  // Try the value's own key first, because a longer context may hold another token, which differs in the next response.
  const key = /["']?\b(?!value|content)[\w-]+["']?\s?[:=]\s?["']?$/.exec(before)?.[0] ?? '';
  return [key, before]
    .filter((preceding) => preceding !== '')
    .flatMap((preceding) => [end, after].map((following) => `${escaped(preceding)}([^${escaped(end)}]*)${escaped(following)}`))
    .map((source) => new RegExp(source))
    .find((pattern) => pattern.exec(text)?.[1] === value);
}
