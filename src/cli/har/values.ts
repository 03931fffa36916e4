// Decides how the flow gets each recorded value: from an earlier response, from an environment variable if it may be a secret, or
// as a literal.

import { attempt } from '../../runtime/attempt.ts';
import { isSecretName } from '../../runtime/hidden-values.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { quote } from '../scenario-source.ts';
import { type Entry, headerOf, type Visit } from './recording.ts';

/** Matches field names that hold personal, payment or session data. */
const PERSONAL = /user_?name|^user$|login|e_?mail|phone|card|iban|ssn|csrf|xsrf|nonce|session/i;
/** Matches credentials inside a longer text, such as XML or GraphQL. A variable such as `$password` does not match. */
const INSIDE = /(?<![$\w])\w*(passw(or)?d|secret|token|api_?key)\w*["']?\s*[:=>]\s*["']?[^$\s]|[^\s@"']+@[^\s@"']+\.[a-z]{2,}/i;
/** Minimum length of a value to search for in responses. Shorter values would match by chance. */
const DISTINCT = 6;

interface Answered {
  readonly visit: Visit;
  readonly text: string;
  readonly json: unknown;
}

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
  readonly #answers: Answered[] = [];
  readonly #cookies = new Map<string, string>();
  readonly #sent = new Set<string>();
  readonly #secrets: ReadonlySet<string>;

  /** @param secrets secrets found in a first pass, so that they are also recognised under harmless names */
  constructor(secrets: Iterable<string> = []) {
    this.#secrets = new Set(secrets);
  }

  /** Records the visit's response, so that later requests can take values from it. */
  answered(visit: Visit): void {
    const { content } = (visit.chain.at(-1) as Entry).response;
    const text = content?.encoding === 'base64' ? Buffer.from(content.text, 'base64').toString() : (content?.text ?? '');
    this.#answers.unshift({ visit, text, json: attempt((): unknown => JSON.parse(text)) });
    for (const { response } of visit.chain) {
      const lines = response.headers.filter(({ name }) => /^set-cookie$/i.test(name)).flatMap(({ value }) => value.split('\n'));
      for (const [, name = '', value = ''] of lines.map((line) => /^([^=]+)=([^;]*)/.exec(line) ?? []))
        this.#cookies.set(value, name);
      for (const { name, value } of response.cookies) this.#cookies.set(value, name);
    }
  }

  /** Returns an expression that computes the value, or undefined if the flow can use the literal. */
  expressionOf(name: string, given: string | number): string | undefined {
    const value = String(given);
    if (value === '') return undefined;
    const isSecret = this.#isSecret(name, value);
    // Take a value from an earlier response only if the browser has not sent the value before. Otherwise the user typed the
    // value, and the response only repeats it.
    const earlier = this.#sent.has(value) ? undefined : this.#fromAnswer(name, value, isSecret);
    if (earlier !== undefined) return earlier;
    if (value.length >= DISTINCT || isSecret) this.#sent.add(value);
    if (!isSecret) return undefined;
    return typeof given === 'number' ? `Number(${this.variableOf(name, value)})` : this.variableOf(name, value);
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

  #isSecret(name: string, value: string): boolean {
    if (/^(true|false|null)$/.test(value)) return false;
    if (isSecretName(name) || PERSONAL.test(name) || looksRandom(value) || INSIDE.test(value) || hideSecrets(value) !== value)
      return true;
    return this.#repeatsSecret(value);
  }

  #repeatsSecret(text: string): boolean {
    return [...this.#secrets].some((secret) => secret.length >= 4 && text.includes(secret));
  }

  #fromAnswer(name: string, value: string, isSecret: boolean): string | undefined {
    const isDistinct = isSecret && value.length >= DISTINCT;
    const cookie = isDistinct ? this.#fromCookie(value) : undefined;
    if (cookie !== undefined) return cookie;
    for (const { visit, text, json } of this.#answers) {
      // The id of a newly created resource differs in every iteration, so it must be read from the response.
      const isMade = visit.request.method !== 'GET' && /^$|^id$|_id$|Id$/.test(name);
      if (!isDistinct && !isMade) continue;
      const path = pathTo(json, (key, found) => String(found) === value && (isDistinct || /^id$|_id$|Id$/.test(key)));
      const reading =
        path !== undefined ? (reply: string) => `${reply}.json()${path}` : isDistinct ? readingOf(visit, text, value) : undefined;
      if (reading === undefined || this.#repeatsSecret(reading('')) || looksRandom(reading('').replaceAll('.', ' '))) continue;
      return reading(this.#replyOf(visit));
    }
    return undefined;
  }

  #fromCookie(value: string): string | undefined {
    for (const [sent, name] of this.#cookies) {
      const read = `http.cookies.get(${quote(name)}) ?? ''`;
      if (sent === value) return read;
      if (attempt(() => decodeURIComponent(sent)) === value) return `decodeURIComponent(${read})`;
    }
    return undefined;
  }

  #replyOf(visit: Visit): string {
    const word =
      visit.url.pathname.split('/').findLast((part) => /^[a-z][a-z_-]{0,19}$/i.test(part) && !this.#repeatsSecret(part)) ??
      'first';
    const stem = word.toLowerCase().replaceAll(/[_-]+(.?)/g, (_, letter: string) => letter.toUpperCase());
    const reply = this.replies.get(visit) ?? unused(`${stem}Reply`, this.replies);
    this.replies.set(visit, reply);
    return reply;
  }
}

function unused(name: string, taken: ReadonlyMap<unknown, string>): string {
  const names = new Set(taken.values());
  for (let number = 1; ; number++) {
    const numbered = number === 1 ? name : `${name}${number}`;
    if (!names.has(numbered)) return numbered;
  }
}

const DEEPEST = 20;

/** Returns the property path of the first wanted value, such as '.items[0].id'. */
function pathTo(json: unknown, isWanted: (key: string, value: unknown) => boolean, depth = 0): string | undefined {
  if (typeof json !== 'object' || json === null || depth > DEEPEST) return undefined;
  for (const [key, value] of Object.entries(json)) {
    const rest = typeof value !== 'object' && isWanted(key, value) ? '' : pathTo(value, isWanted, depth + 1);
    if (rest !== undefined)
      return (Array.isArray(json) ? `[${key}]` : /^[A-Za-z_]\w*$/.test(key) ? `.${key}` : `[${quote(key)}]`) + rest;
  }
  return undefined;
}

/**
 * Finds the value in a response's final URL, headers or body. Returns a function that writes the code for reading the value from
 * that place.
 */
function readingOf({ chain }: Visit, text: string, value: string): ((reply: string) => string) | undefined {
  const { request, response } = chain.at(-1) as Entry;
  const [parameter] = (chain.length > 1 ? [...new URL(request.url).searchParams] : []).find(([, found]) => found === value) ?? [];
  if (parameter !== undefined) return (reply) => `new URL(${reply}.url).searchParams.get(${quote(parameter)}) ?? ''`;
  const header = response.headers.map(({ name }) => name.toLowerCase()).find((name) => headerOf(response, name) === value);
  if (header !== undefined) return (reply) => `String(${reply}.headers[${quote(header)}])`;
  const pattern = patternOf(text, value);
  return pattern && ((reply) => `${String(pattern)}.exec(${reply}.text())?.[1] ?? ''`);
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
  return [end, after]
    .map((following) => new RegExp(`${escaped(before)}([^${escaped(end)}]*)${escaped(following)}`))
    .find((pattern) => before !== '' && pattern.exec(text)?.[1] === value);
}
