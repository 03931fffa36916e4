// Makes strings and numbers that fit a schema. Simple ones are chosen to be readable, and a library makes the others.

import { createContext, Script } from 'node:vm';
import { generateSync } from 'json-schema-faker';
import { attempt } from '../../../runtime/attempt.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { quote } from '../source/scenario-source.ts';
import { asText, type JsonObject } from './document.ts';
import { singular, splitWords } from './names.ts';
import { type FlatSchema, LeftOutError } from './schemas.ts';

const MAX_LENGTH = 10_000;
const PATTERN_TIMEOUT_MS = 500;
const MAX_SLOW_PATTERNS = 5;
/** With fewer random characters, the values of different users would often be equal anyway. */
const MIN_RANDOM_CHARACTERS = 3;

/** The default of the flow's function `unique`, which replaces '?' and '^' with a letter, and '#' with a digit. */
export const DEFAULT_TEMPLATE = 'wt??????????';
/** Has each kind of character that rules for passwords ask for. */
export const PASSWORD_TEMPLATE = '^?#!????????????';
const PLACEHOLDERS: Readonly<Record<string, string>> = {
  '?': 'abcdefghijklmnopqrstuvwxyz',
  '^': 'ABCDEFGHIJKLMNOPQRSTUVWXYZ',
  '#': '0123456789',
};

/** Matches a call of `unique` with so few random characters that it could return the id of an existing object. */
export const TOO_SHORT = /^unique\(['"]([^?^#]*[?^#]){0,7}[^?^#]*$/;

const BY_FORMAT = new Map([
  ['date', '2030-01-15'],
  ['date-time', '2030-01-15T12:00:00Z'],
  ['time', '12:00:00Z'],
  ['email', 'user@example.com'],
  ['uri', 'https://example.com/'],
  ['url', 'https://example.com/'],
  ['hostname', 'example.com'],
  ['ipv4', '192.0.2.1'],
  ['ipv6', '2001:db8::1'],
  ['byte', 'c2FtcGxl'],
]);

/** Servers refuse a period that does not end after its start. */
const ENDS = new Map([
  ['date', '2030-01-16'],
  ['date-time', '2030-01-16T13:00:00Z'],
  ['time', '13:00:00Z'],
]);
const END_WORD =
  /^(ends?|ended|ending|to|until|till|before|finish(ed)?|stop|out|checkout|expires?|expiry|expiration|due|deadline|max|lte?)$/;

const CALL = new Script('work()');

export class Scalars {
  readonly #context = createContext({});
  #slowPatterns = 0;

  /** @throws LeftOutError */
  text(name: string, { keywords }: FlatSchema): string {
    const { minLength, maxLength } = lengthsOf(keywords);
    const [format, pattern] = [formatOf(name, keywords), asText(keywords['pattern'])];
    const isBase64 = /base64/i.test(asText(keywords['description']) + asText(keywords['contentEncoding']));
    const readable =
      (isEnd(name) ? ENDS.get(format) : undefined) ??
      BY_FORMAT.get(isBase64 ? 'byte' : format) ??
      ['sample', ...splitWords(name)].join('-').padEnd(minLength, '-text').slice(0, maxLength).replace(/-$/, 's');
    const isSpecial = ['uuid', 'duration', 'json-pointer'].includes(format);
    return this.#limitTime(keywords, () => {
      if (!isSpecial && fits(readable, keywords)) return readable;
      const schema = {
        type: 'string',
        ...(pattern === '' ? { format } : { pattern }),
        minLength,
        ...(maxLength < MAX_LENGTH && { maxLength }),
      };
      for (let seed = 1; seed <= 20; seed++) {
        const value = attempt(() => generateSync(schema, { seed }));
        if (typeof value === 'string' && value !== '' && fits(value, keywords)) return value;
      }
      throw new LeftOutError(
        `no value was found that fits the schema of '${name}'; add an example to the document, or give a value with --param`,
      );
    });
  }

  number({ type, keywords }: FlatSchema): number {
    const read = (key: string) => (Number.isFinite(keywords[key]) ? (keywords[key] as number) : undefined);
    // Before OpenAPI 3.1, `exclusiveMinimum` is a boolean that changes the meaning of `minimum`.
    const above = keywords['exclusiveMinimum'] === true ? read('minimum') : read('exclusiveMinimum');
    const below = keywords['exclusiveMaximum'] === true ? read('maximum') : read('exclusiveMaximum');
    const [low, high] = [
      Math.max(read('minimum') ?? -Infinity, above ?? -Infinity),
      Math.min(read('maximum') ?? Infinity, below ?? Infinity),
    ];
    const step = read('multipleOf') || 1;
    const multiples = [1 / step, low / step, low / step + 1, high / step - 1].map((times) =>
      Number((Math.ceil(times) * step).toPrecision(15)),
    );
    const found = [...multiples, (low + high) / 2].find(
      (value) =>
        (type === 'integer' ? Number.isInteger(value) : Number.isFinite(value)) &&
        value >= low &&
        value <= high &&
        value !== above &&
        value !== below,
    );
    if (found === undefined)
      throw new LeftOutError('no number satisfies the minimum and maximum of its schema; correct these limits in the document');
    return found;
  }

  /** Returns source that makes a new value each time, or undefined if the schema allows too few values. */
  unique(name: string, schema: FlatSchema, example: unknown): string | undefined {
    const { type, keywords } = schema;
    if (type === 'integer' || type === 'number')
      return Number(keywords['maximum'] ?? keywords['exclusiveMaximum'] ?? Infinity) < 2e9 ||
        Number(keywords['minimum']) > 1e9 ||
        'multipleOf' in keywords
        ? undefined
        : "Number(unique('1#########'))";
    const format = formatOf(name, keywords);
    if (format === 'uuid' || /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(asText(example))) return 'randomUUID()';
    if (format !== 'email' && BY_FORMAT.has(format)) return undefined;
    const { minLength, maxLength } = lengthsOf(keywords);
    const sized = (start: string) => start.padEnd(minLength, '?').slice(0, maxLength);
    const domain = /@[\w.-]+$/.exec(asText(example))?.[0] ?? '@example.com';
    const templates =
      format === 'email'
        ? [DEFAULT_TEMPLATE + domain]
        : [...(format === 'password' ? [sized(PASSWORD_TEMPLATE)] : []), sized(maxLength < 10 ? '?????????' : DEFAULT_TEMPLATE)];
    const template =
      this.#limitTime(keywords, () => templates.find((each) => allFit(each, keywords))) ??
      this.#generalize(asText(example) || this.text(name, schema), keywords);
    if (template === undefined || template.replaceAll(/[^?^#]/g, '').length < MIN_RANDOM_CHARACTERS) return undefined;
    return `unique(${template === DEFAULT_TEMPLATE ? '' : quote(template)})`;
  }

  /** Turns 'SKU-1234' into 'SKU-####', if the schema allows any digit in those places. */
  #generalize(sample: string, keywords: JsonObject): string | undefined {
    if (/[?^#]/.test(sample) || sample.length > 100) return undefined;
    return this.#limitTime(keywords, () => {
      let template = sample;
      for (let at = 0; at < sample.length; at++) {
        const tries = Object.keys(PLACEHOLDERS).map((mark) => template.slice(0, at) + mark + template.slice(at + 1));
        template = tries.find((each) => allFit(each, keywords)) ?? template;
      }
      return template;
    });
  }

  /** Stops work with a schema's pattern that takes too long, because a regular expression can take exponential time. */
  #limitTime<T>(keywords: JsonObject, work: () => T): T {
    if (!('pattern' in keywords)) return work();
    try {
      return CALL.runInContext(Object.assign(this.#context, { work }), { timeout: PATTERN_TIMEOUT_MS }) as T;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      if (++this.#slowPatterns > MAX_SLOW_PATTERNS)
        throw new UsageError('the patterns of the document take too long to match; simplify or remove them');
      throw new LeftOutError(`the pattern ${asText(keywords['pattern'])} takes too long to match; simplify it in the document`);
    }
  }
}

function isEnd(name: string): boolean {
  return splitWords(name).some((word) => END_WORD.test(word));
}

function formatOf(name: string, keywords: JsonObject): string {
  const word = singular(splitWords(name).at(-1) ?? '');
  return (
    asText(keywords['format']).replace(/^uuid\d$/, 'uuid') || (/^(email|url|uri|uuid|date|password)$/.test(word) ? word : '')
  );
}

function lengthsOf({ minLength, maxLength }: JsonObject): { minLength: number; maxLength: number } {
  if (Number(minLength) > MAX_LENGTH)
    throw new LeftOutError(`it needs a text of more than ${formatCount(MAX_LENGTH)} characters; lower minLength in the document`);
  return { minLength: Number(minLength) || 0, maxLength: Math.min(Number(maxLength) || MAX_LENGTH, MAX_LENGTH) };
}

/** A pattern in a syntax that JavaScript lacks accepts every value. */
function fits(value: string, keywords: JsonObject): boolean {
  const { minLength, maxLength } = lengthsOf(keywords);
  const source = asText(keywords['pattern']);
  const pattern = attempt(() => new RegExp(source, 'u')) ?? attempt(() => new RegExp(source));
  return value.length >= minLength && value.length <= maxLength && (pattern?.test(value) ?? true);
}

/** Tries each character that a placeholder can stand for. */
function allFit(template: string, keywords: JsonObject): boolean {
  const fill = (at: number) =>
    template.replaceAll(/[?^#]/g, (mark) => PLACEHOLDERS[mark]?.charAt(at % (mark === '#' ? 10 : 26)) ?? mark);
  return Array.from({ length: 26 }, (_, at) => fill(at)).every((value) => fits(value, keywords));
}
