import { fromBinary, type Registry, toJson } from '@bufbuild/protobuf';
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { EmptySchema } from '@bufbuild/protobuf/wkt';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { MessageType } from './protobuf-schema.ts';

/** Throws Error unless the bytes are a message. Does not check nested messages. */
export function checkMessage(bytes: Uint8Array, start = 0, end = bytes.length): void {
  const at = skipPlainFields(bytes, start, end);
  if (at === end) return;
  const reader = new BinaryReader(bytes.subarray(at, end));
  while (reader.pos < reader.len) {
    const [number, wireType] = reader.tag();
    reader.skip(wireType, number);
  }
}

/**
 * Returns the position of the first field that is not of the usual kinds, or is incomplete. The library's reader judges the rest.
 * Making that reader takes longer than checking a small message, and a stream has many of those.
 */
function skipPlainFields(bytes: Uint8Array, start: number, end: number): number {
  let at = start;
  while (at < end) {
    const next = findFieldEnd(bytes, at);
    if (next > end) break;
    at = next;
  }
  return at;
}

/** Returns Infinity unless the field has a number from 1 to 15, and a fixed size, a varint, or a length below 16 KiB. */
function findFieldEnd(bytes: Uint8Array, at: number): number {
  const tag = bytes[at] as number;
  if (tag < 8 || tag >= 0x80) return Infinity;
  const type: WireType = tag & 7;
  if (type === WireType.Bit64) return at + 9;
  if (type === WireType.Bit32) return at + 5;
  if (type === WireType.Varint) {
    for (let size = 1; size < 10; size++) if ((bytes[at + size] ?? 0x80) < 0x80) return at + 1 + size;
    return Infinity;
  }
  if (type !== WireType.LengthDelimited) return Infinity;
  const low = bytes[at + 1] ?? 0x80;
  if (low < 0x80) return at + 2 + low;
  const high = bytes[at + 2] ?? 0x80;
  return high < 0x80 ? at + 3 + (low & 0x7f) + (high << 7) : Infinity;
}

/**
 * Converts a message to protobuf's JSON: fields in camel case, enumerations by name, bytes as
 * base64, maps as objects, 64-bit numbers as text. Absent fields have their defaults, unless
 * absence has a meaning. Unknown fields are left out.
 * @throws Error if the bytes are not such a message
 */
export function decodeMessage(bytes: Uint8Array, { message, types }: MessageType): unknown {
  try {
    const decoded = fromBinary(message, bytes, { readUnknownFields: false });
    return toJson(message, decoded, { alwaysEmitImplicit: true, registry: lenient(types) });
  } catch (cause) {
    throw new Error(
      `the reply is not a valid ${message.typeName}: ${errorMessage(cause)}. Use the same .proto file as the server`,
      { cause },
    );
  }
}

/**
 * Returns a type registry that decodes a google.protobuf.Any of unknown type as a message without fields, instead of throwing.
 */
function lenient(types: Registry): Registry {
  const getMessage = (name: string) => types.getMessage(name) ?? { ...EmptySchema, typeName: name };
  return Object.create(types, { getMessage: { value: getMessage } }) as Registry;
}
