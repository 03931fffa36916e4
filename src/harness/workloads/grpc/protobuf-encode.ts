// Encodes gRPC requests. Unknown fields and invalid values are refused, because such a load would measure something else.
// The checks are ours, because @bufbuild/protobuf stops at the first wrong value, without its path, and accepts numbers
// beyond 2^53 that have lost precision. protobufjs cannot encode instead: it sends `true` for the key `false` of a map.

import { inspect } from 'node:util';
import {
  type DescEnum,
  type DescField,
  type DescMessage,
  fromJson,
  type JsonValue,
  type Registry,
  ScalarType,
  toBinary,
} from '@bufbuild/protobuf';
import { reflect, type ReflectMessage } from '@bufbuild/protobuf/reflect';
import { anyPack, FeatureSet_FieldPresence, hasCustomJsonRepresentation, isWrapperDesc } from '@bufbuild/protobuf/wkt';
import { known } from '../../../runtime/assert.ts';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { peek } from '../../../runtime/peek.ts';
import type { MessageType } from './protobuf-schema.ts';

export interface Encoded {
  /** The encoded message. Empty if there is a problem. */
  readonly bytes: Buffer;
  /** All problems, with path and value. */
  readonly problems: readonly string[];
}

/**
 * Encodes protobuf's JSON: fields by their names in the .proto file or in camel case, enumerations
 * by name or number, bytes as base64 or Uint8Array, maps as objects, 64-bit numbers as number,
 * bigint or text.
 * @param path name of the message in problems
 */
export function encodeMessage(value: unknown, { message: type, types }: MessageType, path: string): Encoded {
  const builder = new Builder(types);
  const { message } = builder.message(value, type, path);
  const { problems } = builder;
  return { bytes: problems.length === 0 ? Buffer.from(toBinary(type, message)) : Buffer.alloc(0), problems };
}

class Builder {
  readonly problems: string[] = [];
  readonly #types: Registry;

  constructor(types: Registry) {
    this.#types = types;
  }

  message(given: unknown, type: DescMessage, path: string): ReflectMessage {
    const value = isWrapperDesc(type) && !isObject(given) ? { value: given } : given;
    if (type.typeName === 'google.protobuf.Any' && isObject(value) && '@type' in value) return this.#any(value, type, path);
    if (FREE_FORM.has(type.typeName) || !isObject(value)) return this.#fromJson(value, type, path);
    // Turn off the library's checks, because they would throw at the first problem, without the path of the field.
    const message = reflect(type, undefined, false);
    const seen = new Map<string, string>();
    for (const [key, each] of Object.entries(value)) {
      if (each === undefined) continue;
      const field = type.fields.find(({ name }) => name === key) ?? type.fields.find(({ jsonName }) => jsonName === key);
      if (field === undefined) {
        this.#unknownField(key, type, path);
        continue;
      }
      // Skip a field that is null, because null means absent in protobuf's JSON. The exception is a google.protobuf.Value, which
      // can hold null.
      if (each === null && field.message?.typeName !== 'google.protobuf.Value') continue;
      const only = field.oneof?.name ?? field.name;
      const other = seen.get(only);
      if (other !== undefined) this.problems.push(`${path} has both '${other}' and '${key}', of which only one can be set`);
      seen.set(only, key);
      this.#field(message, each, field, `${path}.${key}`);
    }
    for (const { name, jsonName, presence } of type.fields)
      if (presence === FeatureSet_FieldPresence.LEGACY_REQUIRED && (peek(value, name) ?? peek(value, jsonName)) === undefined)
        this.problems.push(`${path}.${name} is missing: ${type.typeName} requires it`);
    return message;
  }

  /** Reads messages that have a special JSON form, such as Timestamp. */
  #fromJson(value: unknown, type: DescMessage, path: string): ReflectMessage {
    const json = value instanceof Date ? value.toISOString() : value;
    try {
      if (hasCustomJsonRepresentation(type) && isJson(json)) return reflect(type, fromJson(type, json), false);
    } catch {
      // Report the problem below, because the library's error has neither path nor value.
    }
    this.#wrong(path, `must be an object, a ${type.typeName}`, value);
    return reflect(type);
  }

  #any({ '@type': url, ...fields }: Fields, type: DescMessage, path: string): ReflectMessage {
    const name = String(url).replace(/^.*\//, '');
    const content = this.#types.getMessage(name);
    if (content === undefined) {
      const names = [...this.#types].filter(({ kind }) => kind === 'message').map(({ typeName }) => typeName);
      this.#wrong(`${path}.@type`, 'must be the name of a message', url, didYouMean(name, names));
      return reflect(type);
    }
    const { message } = this.message(hasCustomJsonRepresentation(content) ? fields['value'] : fields, content, path);
    return reflect(type, this.problems.length === 0 ? anyPack(content, message) : undefined);
  }

  #unknownField(key: string, type: DescMessage, path: string): void {
    const names = type.fields.map(({ name }) => name);
    const known = names.length === 0 ? 'none' : names.join(', ');
    this.problems.push(`${path} has no field '${key}': ${type.typeName} has ${known}${didYouMean(key, names)}`);
  }

  #field(message: ReflectMessage, value: unknown, field: DescField, path: string): void {
    if (field.fieldKind === 'list') {
      if (!Array.isArray(value)) return this.#wrong(path, 'must be a list', value);
      const list = message.get(field);
      for (const [at, each] of value.entries()) list.add(this.#value(each, field, `${path}[${at}]`));
    } else if (field.fieldKind === 'map') {
      if (!isObject(value)) return this.#wrong(path, 'must be an object, a map', value);
      const map = message.get(field);
      for (const [name, each] of Object.entries(value)) {
        const key = field.mapKey === ScalarType.BOOL && (name === 'true' || name === 'false') ? name === 'true' : name;
        map.set(this.#scalar(key, field.mapKey, `the key of ${path}.${name}`), this.#value(each, field, `${path}.${name}`));
      }
    } else message.set(field, this.#value(value, field, path));
  }

  #value(value: unknown, type: Pick<DescField, 'message' | 'enum' | 'scalar'>, path: string): unknown {
    if (type.message !== undefined) return this.message(value, type.message, path);
    if (type.enum !== undefined) return this.#enum(value, type.enum, path);
    return this.#scalar(value, known(type.scalar, 'a field is a message, an enumeration or a scalar'), path);
  }

  #enum(value: unknown, { values }: DescEnum, path: string): number {
    const number = typeof value === 'string' ? values.find(({ name }) => name === value)?.number : value;
    if (typeof number === 'number' && SCALARS[ScalarType.INT32].read(number) !== undefined) return number;
    const names = values.map(({ name }) => name);
    const listed = names.map((name) => `'${name}'`).join(' or ');
    this.#wrong(path, `must be ${listed}`, value, typeof value === 'string' ? didYouMean(value, names) : '');
    return 0;
  }

  #scalar(value: unknown, type: ScalarType, path: string): unknown {
    const { what, read } = SCALARS[type];
    const local = read(value);
    if (local === undefined) this.#wrong(path, `must be ${what}`, value);
    return local;
  }

  #wrong(path: string, must: string, value: unknown, suggestion = ''): void {
    const shown = inspect(value, { depth: 1, breakLength: Infinity, maxStringLength: 60 });
    const inexact =
      typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value) && must.includes('whole number')
        ? ": a number this large is not exact; write it as text ('9007199254740993') or bigint (9007199254740993n)"
        : '';
    this.problems.push(`${path} ${must}, not ${shown}${inexact}${suggestion}`);
  }
}

/** The message types that accept any JSON object, list or value. */
const FREE_FORM: ReadonlySet<string> = new Set(['Struct', 'ListValue', 'Value'].map((name) => `google.protobuf.${name}`));

interface Scalar {
  readonly what: string;
  /** Converts a value to the form that the protobuf library needs. Returns undefined if the value is invalid. */
  readonly read: (value: unknown) => unknown;
}

const double: Scalar = {
  what: 'a number',
  read: (value) =>
    typeof value === 'number' || value === 'NaN' || value === 'Infinity' || value === '-Infinity' ? Number(value) : undefined,
};
const float: Scalar = {
  what: 'a number of 32 bits',
  read(value) {
    const number = double.read(value) as number | undefined;
    return Number.isFinite(number) && !Number.isFinite(Math.fround(number as number)) ? undefined : number;
  },
};
const [int32, uint32] = [whole(-(2n ** 31n), 2n ** 31n - 1n, Number), whole(0n, 2n ** 32n - 1n, Number)];
const [int64, uint64] = [whole(-(2n ** 63n), 2n ** 63n - 1n, BigInt), whole(0n, 2n ** 64n - 1n, BigInt)];

const SCALARS: Readonly<Record<ScalarType, Scalar>> = {
  [ScalarType.STRING]: { what: 'text', read: (value) => (typeof value === 'string' ? value : undefined) },
  [ScalarType.BYTES]: {
    what: 'bytes in base64',
    read(value) {
      if (value instanceof Uint8Array) return value;
      return typeof value === 'string' && /^[\w+/-]*={0,2}$/.test(value) ? Buffer.from(value, 'base64') : undefined;
    },
  },
  [ScalarType.BOOL]: { what: 'true or false', read: (value) => (typeof value === 'boolean' ? value : undefined) },
  [ScalarType.DOUBLE]: double,
  [ScalarType.FLOAT]: float,
  [ScalarType.INT32]: int32,
  [ScalarType.SINT32]: int32,
  [ScalarType.SFIXED32]: int32,
  [ScalarType.UINT32]: uint32,
  [ScalarType.FIXED32]: uint32,
  [ScalarType.INT64]: int64,
  [ScalarType.SINT64]: int64,
  [ScalarType.SFIXED64]: int64,
  [ScalarType.UINT64]: uint64,
  [ScalarType.FIXED64]: uint64,
};

/** An integer scalar. Values must be exact, so beyond 2^53 they must be text or bigint. */
function whole(low: bigint, high: bigint, local: (value: bigint) => number | bigint): Scalar {
  return {
    what: `a whole number from ${low} to ${high}`,
    read(value) {
      const isWhole =
        typeof value === 'bigint' || Number.isSafeInteger(value) || (typeof value === 'string' && /^-?\d+$/.test(value));
      if (!isWhole) return undefined;
      const exact = BigInt(value as bigint | number | string);
      return exact < low || exact > high ? undefined : local(exact);
    },
  };
}

type Fields = Readonly<Record<string, unknown>>;

function isObject(value: unknown): value is Fields {
  // Refuse promises, maps and the like. They have no properties, and would be sent as an empty message.
  return Object.prototype.toString.call(value) === '[object Object]';
}

function isJson(value: unknown): value is JsonValue {
  if (Array.isArray(value)) return value.every(isJson);
  return isObject(value) ? Object.values(value).every(isJson) : value === null || typeof value !== 'object';
}
