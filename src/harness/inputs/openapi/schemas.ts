// Follows the references within a document, and reduces a JSON Schema to one alternative.

import { unescape } from 'node:querystring';
import { UsageError } from '../../../runtime/exit-code.ts';
import { asList, asObject, asText, isObject, type JsonObject } from './document.ts';
import { FILES_FIELD } from './referenced-files.ts';

const MAX_NESTING = 50;
/** A small document can refer to a large schema many times, so the work has a limit of its own. A unit is about one field. */
const MAX_WORK = 5_000_000;

/** The remedy for an operation that a generated load cannot call safely. */
export const USE_OWN_REQUEST = 'test such requests with a k6 script or a scenario';

/** The reason why an operation is left out of the flow. */
export class LeftOutError extends Error {
  /** See `LeftOutOperation`. */
  readonly group: string | undefined;

  constructor(reason: string, group?: string) {
    super(reason);
    this.group = group;
  }
}

/** A schema without references and alternatives at its top level. */
export interface FlatSchema {
  /** Empty if the schema allows any type. */
  readonly type: string;
  readonly properties: ReadonlyMap<string, unknown>;
  readonly required: ReadonlySet<string>;
  readonly keywords: JsonObject;
}

export function parsePointer(pointer: string): string[] {
  return pointer
    .split('/')
    .slice(1)
    .map((key) => unescape(key).replaceAll('~1', '/').replaceAll('~0', '~'));
}

export class Schemas {
  readonly #document: JsonObject;
  readonly #flattened = new WeakMap<JsonObject, FlatSchema>();

  #work = 0;

  constructor(document: JsonObject) {
    this.#document = document;
  }

  /** Counts work that the document causes. @throws UsageError at the limit */
  spend(units: number): void {
    this.#work += units;
    if (this.#work > MAX_WORK)
      throw new UsageError('the schemas of the document expand to too many fields; remove the paths that you do not need');
  }

  /** Returns the object that a `$ref` leads to, or the value itself. @throws LeftOutError */
  resolve(value: unknown): JsonObject {
    this.spend(1);
    let found = asObject(value);
    for (let hops = 0; typeof found['$ref'] === 'string'; hops++) {
      if (hops === MAX_NESTING)
        throw new LeftOutError(`the reference ${found['$ref']} is circular; make that $ref point to a definition`);
      found = this.#target(found['$ref']);
    }
    return found;
  }

  /** Merges `$ref`, `allOf`, and the first alternative of `oneOf` and `anyOf` that is not null. @throws LeftOutError */
  flatten(schema: unknown, outer: readonly JsonObject[] = []): FlatSchema {
    const own = asObject(schema);
    const known = this.#flattened.get(own);
    this.spend(1 + (known?.properties.size ?? 0) + (known?.required.size ?? 0));
    if (known !== undefined) return known;
    // A subtype often includes the base type that lists it as an alternative.
    if (outer.includes(own)) return merge([], own);
    if (outer.length > MAX_NESTING)
      throw new LeftOutError(
        `a schema is composed of more than ${MAX_NESTING} levels; simplify its allOf, oneOf or anyOf in the document`,
      );
    const alternative = asList(own['oneOf'] ?? own['anyOf']).find((each) => asObject(each)['type'] !== 'null');
    const parts = [typeof own['$ref'] === 'string' ? this.#target(own['$ref']) : undefined, ...asList(own['allOf']), alternative];
    const flat = merge(
      parts.filter(isObject).map((part) => this.flatten(part, [...outer, own])),
      own,
    );
    const result = withDiscriminator(flat, own, asText(asObject(alternative)['$ref']));
    this.#flattened.set(own, result);
    return result;
  }

  /** Returns the list that a `$ref` leads to, or the value itself. @throws LeftOutError */
  resolveList(value: unknown): readonly unknown[] {
    const { $ref } = asObject(value);
    return asList(typeof $ref === 'string' ? this.#follow($ref, 0) : value);
  }

  #target(reference: string): JsonObject {
    return asObject(this.#follow(reference, 0));
  }

  #follow(reference: string, hops: number): unknown {
    if (!reference.startsWith('#'))
      throw new LeftOutError(`it refers to ${reference}, which was not read; bundle the document into one file`);
    if (hops === MAX_NESTING)
      throw new LeftOutError(`the reference ${reference} is circular; make that $ref point to a definition`);
    this.spend(hops);
    const keys = parsePointer(reference);
    let found: unknown = this.#document;
    for (const key of keys) {
      // A whole section, such as `components.schemas`, may be in another file.
      const { $ref } = asObject(found);
      if (typeof $ref === 'string' && !Object.hasOwn(asObject(found), key)) found = this.#follow($ref, hops + 1);
      found = typeof found === 'object' && found !== null && Object.hasOwn(found, key) ? (found as JsonObject)[key] : undefined;
    }
    if (found !== undefined && reference.startsWith('#/')) return found;
    throw new LeftOutError(
      keys[0] === FILES_FIELD
        ? `${keys[1]} does not have #/${keys.slice(2).join('/')}; add that definition, or correct the $ref`
        : `the document does not have ${reference}; add that definition, or correct the $ref`,
    );
  }
}

function merge(parts: readonly FlatSchema[], own: JsonObject): FlatSchema {
  const keywords: JsonObject = Object.fromEntries([...parts.map((part) => part.keywords), own].flatMap(Object.entries));
  const properties = new Map<string, unknown>();
  for (const [name, schema] of [
    ...parts.flatMap((part) => [...part.properties]),
    ...Object.entries(asObject(own['properties'])),
  ]) {
    const earlier = properties.get(name);
    properties.set(name, earlier === undefined || earlier === schema ? schema : { allOf: [earlier, schema] });
  }
  const required = new Set([...parts.flatMap((part) => [...part.required]), ...asList(own['required']).map(asText)]);
  const declared = asText([keywords['type']].flat().find((type) => type !== 'null'));
  const type = declared || (properties.size + required.size > 0 ? 'object' : 'items' in keywords ? 'array' : '');
  return { type, properties, required, keywords };
}

/** Sets the property that tells the server which alternative it gets. */
function withDiscriminator(flat: FlatSchema, own: JsonObject, chosen: string): FlatSchema {
  const { propertyName, mapping } = asObject(own['discriminator']);
  if (typeof propertyName !== 'string' || chosen === '') return flat;
  const value =
    Object.entries(asObject(mapping)).find(([, target]) => target === chosen)?.[0] ??
    parsePointer(chosen)
      .at(-1)
      ?.replaceAll(/^.*\/|\.(json|ya?ml)$/g, '');
  return merge([flat], { required: [propertyName], properties: { [propertyName]: { default: value } } });
}
