// Writes the source of a body or parameter, from the document's example or else from its schema.

import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import { type Field, listOf, objectOf } from '../source/literals.ts';
import { quote } from '../source/scenario-source.ts';
import { asList, asText, isObject, type JsonObject } from './document.ts';
import { isPasswordName, normalize, splitWords } from './names.ts';
import type { Scalars } from './scalars.ts';
import { type FlatSchema, LeftOutError, type Schemas } from './schemas.ts';

const MAX_VALUES = 1_000;
const MAX_DEPTH = 20;
const MAX_EXAMPLE_LENGTH = 100_000;

/** Fields that are made unique even if the document has an example. */
const ALWAYS_UNIQUE = /^(username|login|handle|slug|sku|isbn|.*email(address)?)$/;
/** Fields that are made unique if they have no example, or if the operation can respond with 409 Conflict. */
const OFTEN_UNIQUE = /(name|title|key|code|identifier|label)$/;
/** Optional fields that are sent, because servers often require them without saying so. */
const USUALLY_NEEDED = /^(name|title|body|content|text|password|data)$/;
/** Optional fields that take any text, so that they can tell two new objects apart. */
const FREE_TEXT = /^(label|version|description|note|comment)$/;

export interface ValueRules {
  readonly schemas: Schemas;
  readonly scalars: Scalars;
  /** Whether the request sends data to be stored. Otherwise no value is made unique. */
  readonly isWrite: boolean;
  readonly mayConflict: boolean;
  /** Whether the request is a form, which can have files. */
  readonly isForm: boolean;
  /** Whether a field names the object that the request creates or changes. */
  readonly isIdentifier: (name: string, depth: number) => boolean;
  /** Whether an identifier must be sent although it is optional. */
  readonly needsIdentifier: boolean;
  /** Whether the body must differ from that of every other user. Default false. */
  readonly needsDistinctBody?: boolean;
  /** Returns the source of a value that the flow already has, such as the id of an object that it created. */
  readonly findKnown: (name: string, schema: FlatSchema, depth: number) => string | undefined;
  /** Returns the source of a value that the user has given. Such a field is sent even if it is optional. */
  readonly findGiven: (name: string, type: string, depth: number) => string | undefined;
  /** Whether an example is no reason to send an optional field. */
  readonly skipsExamples?: boolean;
  /** The normalized names of optional fields that the server has asked for. */
  readonly demanded?: ReadonlySet<string>;
  readonly skipsOptionalPassword?: boolean;
  /** Fields of the body that are not sent. */
  readonly omitted?: ReadonlySet<string>;
}

export class ValueWriter {
  readonly #rules: ValueRules;
  #values = 0;

  constructor(rules: ValueRules) {
    this.#rules = rules;
  }

  /** @param given the example of the enclosing body or parameter @throws LeftOutError */
  write(name: string, definition: unknown, given: unknown, depth = 0): string {
    if (++this.#values > MAX_VALUES)
      throw new LeftOutError(
        `its request needs more than ${formatCount(MAX_VALUES)} values; require fewer fields or items in the document`,
      );
    if (depth > MAX_DEPTH)
      throw new LeftOutError(
        `its request is nested more than ${MAX_DEPTH} levels deep, or requires itself; make a nested field optional in the document`,
      );
    const schema = this.#rules.schemas.flatten(definition);
    const { type, keywords } = schema;
    const own = this.#rules.findGiven(name, isObject(given) ? 'object' : type, depth);
    if (own !== undefined) return own;
    if (this.#rules.isForm && isFile(schema)) return "new File(['sample'], 'sample.txt', { type: 'text/plain' })";
    const found = given === undefined ? findExample(keywords) : given;
    // Some documents give the example of an object as a text with JSON.
    const example = typeof found === 'string' && /object|array/.test(type) ? (jsonObjectIn(found) ?? found) : found;
    if (example === null) return 'null';
    if (isObject(example) || (example === undefined && type === 'object')) {
      const fields = this.#fields(schema, example, depth);
      return objectOf(depth === 0 && this.#rules.needsDistinctBody === true ? this.#makeDistinct(schema, fields) : fields);
    }
    if (Array.isArray(example) || (example === undefined && type === 'array')) {
      const { items, prefixItems, minItems, maxItems, uniqueItems } = keywords;
      const length = Math.min(
        Math.max(Number(minItems) || 1, asList(prefixItems).length),
        Number(maxItems ?? Infinity),
        MAX_VALUES + 1,
      );
      const examples =
        (example as unknown[] | undefined) ??
        Array.from({ length }, (_, at) => (uniqueItems === true ? this.#nthItem(items, at) : undefined));
      const itemName = name.replace(/(?<=[Ii]d|mail)s$/, '');
      return listOf(
        '[',
        examples.map((each, at) => this.write(itemName, asList(prefixItems)[at] ?? items, each, depth + 1)),
        ']',
      );
    }
    const source = this.#scalar(name, schema, example, depth);
    this.#rules.schemas.spend(source.length / 4);
    return source;
  }

  /**
   * Adds a unique text to a body that has none. Some servers return the existing object for an equal body, and one user would then
   * delete it while another still needs it.
   */
  #makeDistinct({ properties }: FlatSchema, fields: readonly Field[]): readonly Field[] {
    if (fields.some(([, source]) => /\b(unique|randomUUID)\(/.test(source))) return fields;
    for (const [name, definition] of properties) {
      if (!FREE_TEXT.test(name) || fields.some(([sent]) => sent === name)) continue;
      const schema = this.#rules.schemas.flatten(definition);
      if (schema.type !== 'string' || ['enum', 'const', 'readOnly'].some((keyword) => schema.keywords[keyword])) continue;
      const source = this.#rules.scalars.unique(name, schema, undefined);
      if (source !== undefined) return [...fields, [name, source]];
    }
    return fields;
  }

  /** Returns a value for a list whose items must differ, or undefined for the usual one. */
  #nthItem(items: unknown, at: number): unknown {
    const schema = this.#rules.schemas.flatten(items);
    if (at === 0 || 'enum' in schema.keywords) return asList(schema.keywords['enum'])[at];
    if (schema.type === 'string') return this.#rules.scalars.text(String(at), schema);
    return /integer|number/.test(schema.type) ? this.#rules.scalars.number(schema) + at : undefined;
  }

  #scalar(name: string, schema: FlatSchema, example: unknown, depth: number): string {
    const { scalars, findKnown } = this.#rules;
    const { type, keywords } = schema;
    const choices = 'const' in keywords ? [keywords['const']] : asList(keywords['enum']).filter((each) => each !== null);
    if (choices.length > 0) return literal(example ?? choices.find((each) => each === keywords['default']) ?? choices[0]);
    const known = findKnown(name, schema, depth);
    if (known !== undefined) return known;
    const typed = type === '' && typeof example === 'number' ? { ...schema, type: 'integer' } : schema;
    const unique = this.#isUnique(name, typed, example, depth) ? scalars.unique(name, typed, example) : undefined;
    if (unique !== undefined) return unique;
    const value = example ?? keywords['default'] ?? undefined;
    // YAML reads an example such as 12345 as a number, even where the schema asks for a string.
    if (value !== undefined) return literal(type === 'string' && typeof value === 'number' ? String(value) : value);
    if (type === 'boolean') return 'false';
    return literal(type === 'integer' || type === 'number' ? scalars.number(schema) : scalars.text(name, schema));
  }

  #isUnique(name: string, { type, keywords }: FlatSchema, example: unknown, depth: number): boolean {
    const { isWrite, mayConflict, isIdentifier } = this.#rules;
    if (!isWrite || type === 'boolean' || typeof example === 'boolean') return false;
    const key = normalize(name);
    const isDeclared = keywords['uniqueItems'] === true || /\bunique\b/i.test(asText(keywords['description']));
    if ((depth === 1 && /^(uu)?id$/.test(key)) || isDeclared || isIdentifier(name, depth) || ALWAYS_UNIQUE.test(key)) return true;
    if (type !== 'string' && type !== '') return false;
    // A password that stands in a document would open the new account to every reader.
    if (key === 'password') return true;
    return (
      OFTEN_UNIQUE.test(key) &&
      !/country|currency|language|postal|zip/.test(key) &&
      (mayConflict || this.#rules.skipsExamples === true || (example ?? keywords['default']) === undefined)
    );
  }

  #fields({ properties, required, keywords }: FlatSchema, example: JsonObject | undefined, depth: number): Field[] {
    const { schemas, isIdentifier, needsIdentifier, findGiven, omitted } = this.#rules;
    const flatten = (name: string) => schemas.flatten(properties.get(name));
    const isInExample = (name: string) => example !== undefined && Object.hasOwn(example, name);
    const isWanted = (name: string) => {
      if (findGiven(name, '', depth + 1) !== undefined) return true;
      if (omitted?.has(name) === true) return false;
      if (required.has(name) || (needsIdentifier && isIdentifier(name, depth + 1))) return true;
      if (this.#rules.skipsOptionalPassword === true && isPasswordName(name)) return false;
      // An id from an example may name an object that exists, which the request would then overwrite.
      if (isIdName(name) && (isIdentifier(name, depth + 1) || (normalize(name) === 'id' && depth === 0))) return false;
      if (this.#rules.demanded?.has(normalize(name)) === true) return true;
      if (this.#rules.skipsExamples === true)
        return USUALLY_NEEDED.test(name) || ALWAYS_UNIQUE.test(name) || isIdentifier(name, depth + 1);
      if (example !== undefined) return isInExample(name);
      if (depth > 2 || isIdName(name)) return false;
      return (
        USUALLY_NEEDED.test(name) ||
        findExample(flatten(name).keywords) !== undefined ||
        (this.#rules.isForm && isFile(flatten(name)))
      );
    };
    const all = [...new Set([...Object.keys(example ?? {}), ...properties.keys(), ...required])];
    schemas.spend(all.join().length / 16);
    const isWritable = (name: string) => flatten(name).keywords['readOnly'] !== true;
    const names = all.filter((name) => isWanted(name) && isWritable(name));
    // Servers often refuse an empty body.
    const missing =
      Math.max(
        Number(keywords['minProperties']) || 0,
        (depth === 0 && example === undefined) || (depth <= 1 && omitted !== undefined) ? 1 : 0,
      ) - names.length;
    if (missing > 0) {
      const taken = new Set(names);
      const others = all.filter(
        (name) =>
          !taken.has(name) &&
          omitted?.has(name) !== true &&
          !isIdName(name) &&
          !isIdentifier(name, depth + 1) &&
          isWritable(name),
      );
      const isProse = (name: string) => /^(description|desc|note|message|comment|bio)$/.test(name);
      names.push(
        ...[...others.filter(isProse), ...others.filter((name) => !isProse(name))].slice(0, Math.min(missing, MAX_VALUES)),
      );
    }
    // Servers often refuse an empty map too.
    if (
      names.length === 0 &&
      example === undefined &&
      isObject(keywords['additionalProperties']) &&
      keywords['maxProperties'] !== 0
    )
      for (let at = 1; at <= Math.min(Math.max(missing, 1), MAX_VALUES); at++) names.push(at === 1 ? 'sample' : `sample${at}`);
    // A password and its confirmation must be equal.
    const passwords = names.filter(
      (name) => isPasswordName(name) && /^(string)?$/.test(flatten(name).type) && findGiven(name, '', depth + 1) === undefined,
    );
    return names.map((name) => [
      name,
      passwords.length > 1 && passwords.includes(name)
        ? 'NEW_PASSWORD'
        : this.write(
            name,
            properties.get(name) ?? keywords['additionalProperties'],
            isInExample(name) ? example?.[name] : undefined,
            depth + 1,
          ),
    ]);
  }
}

export function isIdName(name: string): boolean {
  return /^(ids?|uuid)$/.test(splitWords(name).at(-1) ?? '');
}

export function findExample(keywords: JsonObject): unknown {
  return keywords['example'] ?? asList(keywords['examples'])[0] ?? undefined;
}

function isFile({ type, keywords }: FlatSchema): boolean {
  return type === 'file' || keywords['format'] === 'binary' || 'contentMediaType' in keywords;
}

function literal(value: unknown): string {
  const json = JSON.stringify(value);
  if (json.length > MAX_EXAMPLE_LENGTH)
    throw new LeftOutError(`an example has more than ${formatCount(MAX_EXAMPLE_LENGTH)} characters; shorten it in the document`);
  return typeof value === 'string' ? quote(value) : json;
}
