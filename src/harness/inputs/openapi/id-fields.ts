// Finds the field of a response that holds the value of a path parameter.

import { attempt } from '../../../runtime/attempt.ts';
import { normalize } from './names.ts';
import type { FlatSchema, Schemas } from './schemas.ts';

const IDS = ['id', 'uuid', 'uid'];
const NAMES = ['slug', 'key', 'name', 'username', 'login'];

export interface WantedId {
  /** The name of the parameter, such as 'noteId'. */
  readonly name: string;
  readonly type: string;
  readonly format?: string;
  /** The kind of object that the id identifies, normalized and in the singular, such as 'note'. */
  readonly noun: string;
}

export interface IdField {
  readonly keys: readonly string[];
  readonly schema: FlatSchema;
}

/** Returns the normalized names that the field may have, the most likely first. */
export function listIdNames({ name, type, noun }: WantedId): string[] {
  const own = normalize(name);
  const short = own.startsWith(noun) ? own.slice(noun.length) : own;
  const ids = [`${noun}id`, ...IDS];
  if (/(id|^pk)$/.test(own)) return [own, short, ...ids];
  if (/^(index|number)$/.test(short)) return [own, 'number', 'index'];
  if (type === 'integer') return [own, short, ...(short === '' ? ids : [])];
  if (/^(file)?path$/.test(own)) return [own, 'path'];
  if (short === '') return [own, `${noun}name`, ...NAMES, ...ids];
  return [own, short, `${noun}${short}`, ...(short.endsWith('name') ? ['name', 'login', 'title'] : [])];
}

/** Whether a field or parameter has the wanted id's name. 'noteId' and 'id' are one name for a note. */
export function hasIdName(key: string, { name, noun }: WantedId): boolean {
  const withoutNoun = (text: string): string => (text.startsWith(noun) ? text.slice(noun.length) : text);
  return withoutNoun(normalize(key)) === withoutNoun(normalize(name));
}

/** Whether a field has the name and the type of the wanted id. Any other field is only a guess, such as `id` for {slug}. */
export function isExactField({ keys, schema }: IdField, wanted: WantedId): boolean {
  const isText = (type: string): boolean => type === 'string';
  if (wanted.type !== '' && isText(wanted.type) !== isText(schema.type)) return false;
  if (wanted.format === 'uuid' && schema.keywords['format'] !== 'uuid') return false;
  return hasIdName(keys.at(-1) ?? '', wanted);
}

/** Searches the top level of an object, and then an envelope such as `data`. */
export function findIdField(schemas: Schemas, definition: unknown, wanted: WantedId): IdField | undefined {
  const search = (schema: FlatSchema, names: readonly string[], depth: number): IdField | undefined => {
    schemas.spend(5 * schema.properties.size);
    const keys = Map.groupBy(schema.properties.keys(), normalize);
    const within = (key: string, inner: readonly string[]): IdField[] => {
      const found = depth < 2 ? search(schemas.flatten(schema.properties.get(key)), inner, depth + 1) : undefined;
      return found === undefined ? [] : [{ ...found, keys: [key, ...found.keys] }];
    };
    for (const key of names.flatMap((name) => keys.get(name) ?? [])) {
      const field = schemas.flatten(schema.properties.get(key));
      if (field.type !== 'object' && field.type !== 'array') return { keys: [key], schema: field };
      // A parameter such as {owner} takes the name of the object `owner`.
      const [nested] = within(key, wanted.type === 'integer' ? IDS : [...NAMES, ...IDS]);
      if (nested !== undefined) return nested;
    }
    return ['data', 'result', 'item', wanted.noun]
      .flatMap((name) => keys.get(name) ?? [])
      .flatMap((key) => within(key, names))[0];
  };
  return attempt(() => search(schemas.flatten(definition), listIdNames(wanted), 0));
}

/** Like `findIdField`, for the item of a list. An {id} that is a text may stand for the item's name. */
export function findItemField(schemas: Schemas, item: unknown, wanted: WantedId): IdField | undefined {
  const id = findIdField(schemas, item, wanted);
  if (wanted.name !== 'id' || wanted.type !== 'string' || id?.schema.type === 'string') return id;
  const name = findIdField(schemas, item, { ...wanted, name: wanted.noun });
  return id === undefined || name?.keys.join() === wanted.noun ? name : id;
}

/** Returns the keys that lead to the list in a response, and the schema of its items. */
export function findList(schemas: Schemas, definition: unknown): { keys: string[]; items: unknown } | undefined {
  return attempt(() => {
    const schema = schemas.flatten(definition);
    if (schema.type === 'array') return { keys: [], items: schema.keywords['items'] };
    const lists = [...schema.properties].filter(
      ([key, each]) => !/errors|links/.test(key) && schemas.flatten(each).type === 'array',
    );
    return lists.map(([key, each]) => ({ keys: [key], items: schemas.flatten(each).keywords['items'] }))[0];
  });
}
