// Decides how the flow gets each recorded value: from an earlier response, from an environment variable if it may be a secret, or
// as a literal.

import { parseJsonWithBigInts } from '../../workloads/clients/big-json.ts';
import { attributeOf, fieldsOf, findField, type HtmlElement } from '../../workloads/clients/html/elements.ts';
import { controlType } from '../../workloads/clients/html/forms.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { EMBEDDED_CREDENTIAL, isSecretName, PERSONAL } from '../../../runtime/secret-names.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { quote } from '../source/scenario-source.ts';
import { type Entry, headerOf, type Visit } from './recording.ts';

/** Minimum length of a value to search for in responses. Shorter values would match by chance. */
const DISTINCT = 6;

interface Answered {
  readonly visit: Visit;
  /** Name of the visit's step. */
  readonly name: string;
  readonly json: unknown;
}

interface Reading {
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

/** Whether a text has a part that looks random: many letters and digits, mixed. */
export function looksRandom(value: string): boolean {
  return (value.match(/[\w+/=.~-]{16,}/g) ?? []).some(
    (word) =>
      (word.match(/\d[a-z]|[a-z]\d/gi)?.length ?? 0) + (word.match(/[a-z][A-Z]/g)?.length ?? 0) / 2 >= 3 || /^\d+$/.test(word),
  );
}

export class Values {
  /** Maps each secret value to the name of the environment variable that replaces it. */
  readonly variables = new Map<string, string>();
  /** The responses that the generated flow reads, each with the name of its variable in that code. */
  readonly replies = new Map<Visit, string>();
  /** The functions of Windtunnel that the generated code calls. */
  readonly imports = new Set<string>();
  /** Name of the step whose code is being generated, once it is known. */
  step: string | undefined;
  readonly #answers: Answered[] = [];
  readonly #cookies = new Map<string, string>();
  readonly #sent = new Set<string>();
  readonly #secrets: ReadonlySet<string>;
  /** Names and ids of all inputs of the type password. */
  readonly #passwordFields: ReadonlySet<string>;
  /** Segments of the first path. The user had typed nothing yet, so `/admin/` does not repeat the user name `admin`. */
  readonly #firstSegments: readonly string[];

  /** @param secrets secrets found in a first pass, so that they are also recognised under harmless names */
  constructor(visits: readonly Visit[], secrets: Iterable<string> = []) {
    const inputs = visits.flatMap(({ elements }) =>
      elements.filter((each) => each.tagName === 'input' && controlType(each) === 'password'),
    );
    this.#passwordFields = new Set(inputs.flatMap((input) => ['name', 'id'].flatMap((name) => attributeOf(input, name) || [])));
    this.#secrets = new Set(secrets);
    this.#firstSegments = visits[0]?.url.pathname.split('/') ?? [];
  }

  /** The visits that have been answered, the latest first. */
  get earlier(): Visit[] {
    return this.#answers.map(({ visit }) => visit);
  }

  /** Records the visit's response, so that later requests can take values from it. */
  answered(visit: Visit): void {
    this.#answers.unshift({ visit, name: this.step ?? '', json: attempt(() => parseJsonWithBigInts(visit.text)) });
    this.step = undefined;
    for (const { response } of visit.chain) {
      const lines = response.headers.filter(({ name }) => /^set-cookie$/i.test(name)).flatMap(({ value }) => value.split('\n'));
      for (const [, name = '', value = ''] of lines.map((line) => /^([^=]+)=([^;]*)/.exec(line) ?? []))
        this.#cookies.set(value, name);
      for (const { name, value } of response.cookies) this.#cookies.set(value, name);
    }
  }

  /** Returns an expression that computes the value, or undefined if the flow can use the literal. */
  expressionOf(name: string, given: string | number | bigint): string | undefined {
    const value = String(given);
    if (value === '') return undefined;
    if (this.#passwordFields.has(name)) return this.#variableFor(isSecretName(name) ? name : 'password', given);
    // A large integer looks random, but is an id. It is secret only under a secret name.
    const isSecret =
      typeof given === 'bigint' ? this.isSecret(name, '0') || this.#repeatsSecret(value) : this.isSecret(name, value);
    // Take a value from an earlier response only if the browser has not sent the value before. Otherwise the user typed the
    // value, and the response only repeats it.
    const earlier = this.#sent.has(value) ? undefined : this.#fromAnswer(name, given, isSecret || typeof given === 'bigint');
    if (earlier !== undefined) return earlier;
    if (value.length >= DISTINCT || isSecret) this.#sent.add(value);
    return isSecret ? this.#variableFor(name, given) : undefined;
  }

  #variableFor(name: string, given: string | number | bigint): string {
    return asTypeOf(given, this.variableOf(name, String(given)));
  }

  variableOf(name: string, value: string): string {
    const words = looksRandom(name)
      ? ''
      : name
          .replaceAll(/([a-z])([A-Z])/g, '$1_$2')
          .replaceAll(/[^A-Za-z\d]+/g, '_')
          .replaceAll(/^_|_$/g, '');
    const variable = this.variables.get(value) ?? unused(`FLOW_${words.toUpperCase() || 'VALUE'}`, this.variables);
    this.variables.set(value, variable);
    return variable;
  }

  isSecret(name: string, value: string): boolean {
    if (this.#passwordFields.has(name)) return true;
    // A body of plain text may hold a form.
    if (value.includes('=') && value.split(/[&\n]/).some((pair) => this.#passwordFields.has(pair.split('=')[0] ?? '')))
      return true;
    if (/^(true|false|null)$/.test(value)) return false;
    if (isSecretName(name) || PERSONAL.test(name) || looksRandom(value)) return true;
    if (EMBEDDED_CREDENTIAL.test(value) || hideSecrets(value) !== value) return true;
    return !(name === '' && this.#firstSegments.includes(value)) && this.#repeatsSecret(value);
  }

  #repeatsSecret(text: string): boolean {
    return [...this.#secrets].some((secret) => (secret.length >= 4 ? text.includes(secret) : text === secret));
  }

  #fromAnswer(name: string, given: string | number | bigint, isSecret: boolean): string | undefined {
    const value = String(given);
    const isDistinct = isSecret && value.length >= DISTINCT;
    const cookie = isDistinct ? this.#fromCookie(value) : undefined;
    if (cookie !== undefined) return cookie;
    const id = /id$/i.test(name) && /^[1-9]\d*$/.test(value) ? this.#fromHiddenId(name, value) : undefined;
    if (id !== undefined) return asTypeOf(given, id);
    for (const { visit, name: source, json } of this.#answers) {
      // The id of a newly created resource differs in every iteration, so it must be read from the response.
      const isMade = visit.request.method !== 'GET' && /^$|^id$|_id$|Id$/.test(name);
      if (!isDistinct && !isMade) continue;
      const path = pathTo(json, (key, found) => String(found) === value && (isDistinct || /^id$|_id$|Id$/.test(key)));
      const parse = /^-?\d{16,}$/.test(value) ? 'json({ bigint: true })' : 'json()';
      const found: Reading | undefined | false =
        path === undefined ? isDistinct && findReading(visit, value) : { read: (reply: string) => `${reply}.${parse}${path}` };
      if (!found || this.#repeatsSecret(found.read('')) || looksRandom(found.read('').replaceAll('.', ' '))) continue;
      if (found.read('').startsWith('htmlField')) this.imports.add('htmlField');
      const label = name === '' || looksRandom(name) ? 'a value' : name;
      const code = this.#required(found.read(this.replyOf(visit)), `${label} in the response of ${source}`);
      return found.decode?.(code) ?? code;
    }
    return undefined;
  }

  /** Reads an id that a script has copied from a hidden input of the open page, such as the revision that is being edited. */
  #fromHiddenId(name: string, value: string): string | undefined {
    const page = this.#answers.find(({ visit }) => visit.elements.length > 0);
    const isHiddenId = (input: HtmlElement) => controlType(input) === 'hidden' && /id$/i.test(attributeOf(input, 'name') ?? '');
    const field = findFieldName(page?.visit.elements.filter(isHiddenId) ?? [], value);
    if (page === undefined || field === undefined || findField(page.visit.elements, field) !== value) return undefined;
    this.imports.add('htmlField');
    return this.#required(`htmlField(${this.replyOf(page.visit)}, ${quote(field)})`, `${name} in the response of ${page.name}`);
  }

  #fromCookie(value: string): string | undefined {
    for (const [sent, name] of this.#cookies) {
      const read = () => this.#required(`http.cookies.get(${quote(name)})`, `the cookie ${name}`);
      if (sent === value) return read();
      if (attempt(() => decodeURIComponent(sent)) === value) return `decodeURIComponent(${read()})`;
    }
    return undefined;
  }

  /** Wraps code so that the flow fails if the code finds no value. */
  #required(code: string, description: string): string {
    this.imports.add('required');
    return `required(${code}, ${quote(this.step === undefined ? description : `${description}, for ${this.step}`)})`;
  }

  replyOf(visit: Visit): string {
    const word =
      visit.url.pathname.split('/').findLast((part) => /^[a-z][a-z_-]{0,19}$/i.test(part) && !this.#repeatsSecret(part)) ??
      'first';
    const stem = word.toLowerCase().replaceAll(/[_-]+(.?)/g, (_, letter: string) => letter.toUpperCase());
    const reply = this.replies.get(visit) ?? unused(`${stem}Reply`, this.replies);
    this.replies.set(visit, reply);
    return reply;
  }
}

/** Converts code that gives text into code that gives the type of `recorded`. */
function asTypeOf(recorded: string | number | bigint, code: string): string {
  return typeof recorded === 'string' ? code : `${typeof recorded === 'number' ? 'Number' : 'BigInt'}(${code})`;
}

function unused(name: string, taken: ReadonlyMap<unknown, string>): string {
  const names = new Set(taken.values());
  for (let number = 1; ; number++) {
    const numbered = number === 1 ? name : `${name}${number}`;
    if (!names.has(numbered)) return numbered;
  }
}

const DEEPEST = 20;

/** Returns the property path of the first wanted value, such as '?.items?.[0]?.id'. */
function pathTo(json: unknown, isWanted: (key: string, value: unknown) => boolean, depth = 0): string | undefined {
  if (typeof json !== 'object' || json === null || depth > DEEPEST) return undefined;
  for (const [key, value] of Object.entries(json)) {
    const rest = typeof value !== 'object' && isWanted(key, value) ? '' : pathTo(value, isWanted, depth + 1);
    if (rest !== undefined)
      return `?.${Array.isArray(json) ? `[${key}]` : /^[A-Za-z_]\w*$/.test(key) ? key : `[${quote(key)}]`}${rest}`;
  }
  return undefined;
}

/** Finds the value in a response's final URL, headers or body. */
function findReading({ chain, text, elements }: Visit, value: string): Reading | undefined {
  const { request, response } = chain.at(-1) as Entry;
  const [parameter] = (chain.length > 1 ? [...new URL(request.url).searchParams] : []).find(([, found]) => found === value) ?? [];
  if (parameter !== undefined) return { read: (reply) => `new URL(${reply}.url).searchParams.get(${quote(parameter)})` };
  const header = response.headers.map(({ name }) => name.toLowerCase()).find((name) => headerOf(response, name) === value);
  if (header !== undefined) return { read: (reply) => `${reply}.headers[${quote(header)}]?.toString()` };
  const field = findFieldName(elements, value);
  if (field !== undefined) return { read: (reply) => `htmlField(${reply}, ${quote(field)})` };
  for (const [encode, decode] of ENCODINGS) {
    const pattern = patternOf(text, encode(value));
    if (pattern !== undefined) return { read: (reply) => `${String(pattern)}.exec(${reply}.text())?.[1]`, decode };
  }
  return undefined;
}

function findFieldName(elements: readonly HtmlElement[], value: string): string | undefined {
  return elements.flatMap(fieldsOf).find(([name, found]) => found === value && findField(elements, name) === value)?.[0];
}

/** Returns a regular expression that extracts the value by the surrounding text in its tag or line. */
function patternOf(text: string, value: string): RegExp | undefined {
  const at = text.indexOf(value);
  const end = text[at + value.length];
  if (at < 0 || end === undefined || /\w/.test(end)) return undefined;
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
