// Builds gRPC services from a .proto file. @grpc/proto-loader does the same, but it copies each
// message once more in both directions, and formats every 64-bit integer as text.

import { fileURLToPath } from 'node:url';
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import protobuf from 'protobufjs';
import { known } from '../../runtime/assert.ts';

/**
 * Returns a function that finds a service by its full name. In decoded messages, absent fields are
 * undefined, except for maps and lists, which are empty. A `uint64` or `sint64` is a number if that
 * is exact, and otherwise text. Encoding takes the same types and converts nothing, not even a
 * bigint.
 */
export function loadServices(file: URL): (name: string) => ServiceDefinition {
  const root = protobuf.loadSync(fileURLToPath(file));
  removeDefaults(root.resolveAll());
  return (name) =>
    Object.fromEntries(root.lookupService(name).methodsArray.map((method) => [method.name, definitionOf(name, method)]));
}

function definitionOf(service: string, method: protobuf.Method): MethodDefinition<object, object> {
  const request = known(method.resolvedRequestType ?? undefined, 'all types are resolved');
  const response = known(method.resolvedResponseType ?? undefined, 'all types are resolved');
  return {
    path: `/${service}/${method.name}`,
    requestStream: method.requestStream === true,
    responseStream: method.responseStream === true,
    requestSerialize: (message) => request.encode(message).finish() as Buffer,
    requestDeserialize: (bytes) => request.decode(new FieldReader(bytes)),
    responseSerialize: (message) => response.encode(message).finish() as Buffer,
    responseDeserialize: (bytes) => response.decode(new FieldReader(bytes)),
  };
}

/** Makes absent fields read as undefined. Maps keep their default, which the decoder needs. */
function removeDefaults(namespace: protobuf.NamespaceBase): void {
  for (const nested of namespace.nestedArray) {
    if (nested instanceof protobuf.Namespace) removeDefaults(nested);
    if (!(nested instanceof protobuf.Type)) continue;
    const defaults = nested.ctor.prototype as Record<string, unknown>;
    for (const { name, map } of nested.fieldsArray) if (!map) defaults[name] = undefined;
  }
}

class FieldReader extends protobuf.BufferReader {
  /** The encoder writes half a surrogate pair as invalid UTF-8. Refusing it would fail all other requests of its frame. */
  override stringVerify(): string {
    return this.string();
  }

  override uint64(): protobuf.Long {
    return numberOrText(super.uint64());
  }

  override sint64(): protobuf.Long {
    return numberOrText(super.sint64());
  }
}

/** The result passes as a Long, because the decoder only stores it. */
function numberOrText({ low, high, unsigned }: protobuf.Long): protobuf.Long {
  const upper = unsigned ? high >>> 0 : high;
  const number = upper * 2 ** 32 + (low >>> 0);
  const exact = Number.isSafeInteger(number) ? number : String((BigInt(upper) << 32n) + BigInt(low >>> 0));
  return exact as unknown as protobuf.Long;
}
