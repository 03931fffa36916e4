// Decides how the flow gets each recorded value: from an earlier response, from an environment variable if it may be a secret, or
// as a literal.

import { attributeOf } from '../../workloads/clients/html/elements.ts';
import { controlType } from '../../workloads/clients/html/forms.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { hidePathTokens } from '../../../runtime/path-tokens.ts';
import { BEFORE_PATH_TOKEN, EMBEDDED_CREDENTIAL, isSecretName, PERSONAL } from '../../../runtime/secret-names.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { MIN_SEARCH_LENGTH, TextSearch } from '../../../runtime/text-search.ts';
import { quote } from '../source/scenario-source.ts';
import type { Visit } from './recording.ts';
import { DISTINCT, ID_KEY, ResponseIndex, type ResponseReading, type Sighting } from './response-index.ts';
import { UniqueNames } from './unique-names.ts';

/** How far the responses with one value have been tried, and the latest from which the flow can read it. */
interface Search {
  tried: number;
  found?: { readonly visit: Visit; readonly reading: ResponseReading };
}

/** Whether a text has a part that looks random: many letters and digits, mixed. */
export function looksRandom(value: string): boolean {
  return (value.match(/[\w+/=.~-]{16,}/g) ?? []).some(
    (word) =>
      (word.match(/\d[a-z]|[a-z]\d/gi)?.length ?? 0) + (word.match(/[a-z][A-Z]/g)?.length ?? 0) / 2 >= 3 || /^\d+$/.test(word),
  );
}

/** Outside a webhook's URL, a shorter value in a path is usually an id, such as a product's, which the flow can keep. */
const MIN_PATH_TOKEN_LENGTH = 12;

function findTokenSegments(url: string): string[] {
  const tokens: string[] = [];
  hidePathTokens(url, (token) => {
    if (token.length >= MIN_PATH_TOKEN_LENGTH || BEFORE_PATH_TOKEN.test(url)) tokens.push(token);
  });
  const segments = url.split(/[/?#]/).filter((segment) => tokens.some((token) => segment.includes(token)));
  return segments.map((segment) => attempt(() => decodeURIComponent(segment)) ?? segment);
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
  readonly #responses: ResponseIndex;
  /** The visits that have been answered, each with the name of its step. */
  readonly #steps = new Map<Visit, string>();
  /** The latest response that is HTML. */
  #openPage: Visit | undefined;
  readonly #searches = new Map<readonly Sighting[], Search>();
  /** The name of the cookie with each value. */
  readonly #cookieNames = new Map<string, string>();
  /** The value of a cookie as it was set, by that value and by its decoded form. */
  readonly #cookiesAsSent = new Map<string, string>();
  readonly #variableNames = new UniqueNames('');
  readonly #replyNames = new UniqueNames('');
  readonly #sent = new Set<string>();
  readonly #secrets: ReadonlySet<string>;
  /** The secrets that are long enough to be recognised inside a text. */
  readonly #longSecrets: TextSearch;
  /** Names and ids of all inputs of the type password. */
  readonly #passwordFields: ReadonlySet<string>;
  /** Segments of the first path. The user had typed nothing yet, so `/admin/` does not repeat the user name `admin`. */
  readonly #firstSegments: readonly string[];
  /** Decoded segments of the recorded paths that have a token. */
  readonly #tokenSegments: ReadonlySet<string>;

  /** @param secrets secrets found in a first pass, so that they are also recognised under harmless names */
  constructor(visits: readonly Visit[], responses: ResponseIndex, secrets: Iterable<string> = []) {
    const inputs = visits.flatMap(({ elements }) =>
      elements.filter((each) => each.tagName === 'input' && controlType(each) === 'password'),
    );
    this.#passwordFields = new Set(inputs.flatMap((input) => ['name', 'id'].flatMap((name) => attributeOf(input, name) || [])));
    this.#responses = responses;
    this.#secrets = new Set(secrets);
    this.#longSecrets = new TextSearch([...this.#secrets].filter(({ length }) => length >= MIN_SEARCH_LENGTH));
    this.#firstSegments = visits[0]?.url.pathname.split('/') ?? [];
    this.#tokenSegments = new Set(visits.flatMap(({ chain }) => chain.flatMap(({ request }) => findTokenSegments(request.url))));
  }

  /** Records the visit's response, so that later requests can take values from it. */
  answered(visit: Visit): void {
    this.#steps.set(visit, this.step ?? '');
    if (visit.elements.length > 0) this.#openPage = visit;
    this.step = undefined;
    for (const { response } of visit.chain) {
      const lines = response.headers.filter(({ name }) => /^set-cookie$/i.test(name)).flatMap(({ value }) => value.split('\n'));
      for (const [, name = '', value = ''] of lines.map((line) => /^([^=]+)=([^;]*)/.exec(line) ?? []))
        this.#addCookie(name, value);
      for (const { name, value } of response.cookies) this.#addCookie(name, value);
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
    return this.variables.getOrInsertComputed(value, () => this.#variableNames.take(`FLOW_${words.toUpperCase() || 'VALUE'}`));
  }

  isSecret(name: string, value: string): boolean {
    if (this.#passwordFields.has(name)) return true;
    // A body of plain text may hold a form.
    if (value.includes('=') && value.split(/[&\n]/).some((pair) => this.#passwordFields.has(pair.split('=')[0] ?? '')))
      return true;
    if (/^(true|false|null)$/.test(value)) return false;
    if (isSecretName(name) || PERSONAL.test(name) || looksRandom(value) || this.#tokenSegments.has(value)) return true;
    if (EMBEDDED_CREDENTIAL.test(value) || hideSecrets(value) !== value) return true;
    return !(name === '' && this.#firstSegments.includes(value)) && this.#repeatsSecret(value);
  }

  #repeatsSecret(text: string): boolean {
    return this.#secrets.has(text) || this.#longSecrets.findIn(text).size > 0;
  }

  #fromAnswer(name: string, given: string | number | bigint, isSecret: boolean): string | undefined {
    const value = String(given);
    const isDistinct = isSecret && value.length >= DISTINCT;
    const cookie = isDistinct ? this.#fromCookie(value) : undefined;
    if (cookie !== undefined) return cookie;
    const id = /id$/i.test(name) && /^[1-9]\d*$/.test(value) ? this.#fromHiddenId(name, value) : undefined;
    if (id !== undefined) return asTypeOf(given, id);
    // The id of a newly created resource differs in every iteration, so it must be read from the response.
    if (!isDistinct && name !== '' && !ID_KEY.test(name)) return undefined;
    const sightings = (isDistinct ? this.#responses.anywhere : this.#responses.asNewId).get(value);
    const found = sightings && this.#findLatest(sightings);
    if (found === undefined) return undefined;
    const { visit, reading } = found;
    if (reading.read('').startsWith('htmlField')) this.imports.add('htmlField');
    const label = name === '' || looksRandom(name) ? 'a value' : name;
    const code = this.#required(reading.read(this.replyOf(visit)), `${label} in the response of ${this.#steps.get(visit)}`);
    return reading.decode?.(code) ?? code;
  }

  /** Returns the latest response so far from which the flow can read a value. No response is tried twice. */
  #findLatest(sightings: readonly Sighting[]): Search['found'] {
    const search = this.#searches.getOrInsert(sightings, { tried: 0 });
    const from = search.tried;
    while ((sightings[search.tried]?.position ?? Infinity) < this.#steps.size) search.tried++;
    for (const sighting of sightings.slice(from, search.tried).toReversed()) {
      const reading = sighting.findReading();
      if (reading === undefined) continue;
      if (this.#repeatsSecret(reading.read('')) || looksRandom(reading.read('').replaceAll('.', ' '))) continue;
      search.found = { visit: sighting.visit, reading };
      break;
    }
    return search.found;
  }

  /** Reads an id that a script has copied from a hidden input of the open page, such as the revision that is being edited. */
  #fromHiddenId(name: string, value: string): string | undefined {
    const page = this.#openPage;
    const field = page && this.#responses.hiddenIds.get(page)?.get(value);
    if (page === undefined || field === undefined) return undefined;
    this.imports.add('htmlField');
    const description = `${name} in the response of ${this.#steps.get(page)}`;
    return this.#required(`htmlField(${this.replyOf(page)}, ${quote(field)})`, description);
  }

  #addCookie(name: string, sent: string): void {
    this.#cookieNames.set(sent, name);
    for (const value of [sent, attempt(() => decodeURIComponent(sent)) ?? sent])
      if (!this.#cookiesAsSent.has(value)) this.#cookiesAsSent.set(value, sent);
  }

  #fromCookie(value: string): string | undefined {
    const sent = this.#cookiesAsSent.get(value);
    if (sent === undefined) return undefined;
    const name = this.#cookieNames.get(sent) as string;
    const code = this.#required(`http.cookies.get(${quote(name)})`, `the cookie ${name}`);
    return sent === value ? code : `decodeURIComponent(${code})`;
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
    return this.replies.getOrInsertComputed(visit, () => this.#replyNames.take(`${stem}Reply`));
  }
}

/** Stands in for `Values` to list the values that the requests send. */
export class SentValues extends Values {
  readonly all = new Set<string>();

  constructor(visits: readonly Visit[]) {
    super(visits, new ResponseIndex([], new Set()));
  }

  override expressionOf(_name: string, given: string | number | bigint): undefined {
    this.all.add(String(given));
    return undefined;
  }
}

/** Converts code that gives text into code that gives the type of `recorded`. */
function asTypeOf(recorded: string | number | bigint, code: string): string {
  return typeof recorded === 'string' ? code : `${typeof recorded === 'number' ? 'Number' : 'BigInt'}(${code})`;
}
