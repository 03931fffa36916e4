import { fromBinary, type Registry, toJson } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { EmptySchema } from '@bufbuild/protobuf/wkt';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { MessageType } from './protobuf-schema.ts';

/** Throws Error unless the bytes are a message. Does not check nested messages. */
export function checkMessage(bytes: Uint8Array): void {
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const [number, wireType] = reader.tag();
    reader.skip(wireType, number);
  }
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
