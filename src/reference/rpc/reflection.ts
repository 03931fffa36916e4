// gRPC server reflection, so that clients without our .proto files can call a node's services.

import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import type { Server } from '@grpc/grpc-js';
import { loadSync, type MessageTypeDefinition, type PackageDefinition } from '@grpc/proto-loader';
import { ReflectionService } from '@grpc/reflection';
import { protoPath as healthProto } from 'grpc-health-check';
import { sourcePath } from '../../runtime/package-files.ts';

/** The .proto file of each package that a node serves. */
const FILES: Readonly<Record<string, string>> = {
  'windtunnel.v1': sourcePath('reference/rpc/query.proto'),
  'windtunnel.peer.v1': sourcePath('reference/rpc/peer.proto'),
  'grpc.health.v1': healthProto,
  'grpc.reflection.v1': reflectionProto('v1'),
  'grpc.reflection.v1alpha': reflectionProto('v1alpha'),
};

/** The parts of google.protobuf.FileDescriptorProto that need repair. */
interface FileDescriptor {
  name: string;
  readonly package: string;
  readonly messageType?: readonly MessageDescriptor[];
}

interface MessageDescriptor {
  name: string;
  readonly field?: readonly { readonly name: string; typeName?: string; jsonName?: string }[];
  readonly nestedType?: readonly MessageDescriptor[];
  readonly reservedRange?: readonly { end: number }[];
  readonly options?: { readonly mapEntry?: boolean };
}

/** Makes `server` answer grpc.reflection.v1 and v1alpha for all services of a node. */
export function addReflection(server: Server): void {
  // ReflectionService reads only the file descriptors.
  const files = { format: 'Protocol Buffer 3 DescriptorProto', type: {}, fileDescriptorProtos: describeFiles() };
  new ReflectionService({ files } as unknown as PackageDefinition).addToServer(server);
}

/** Returns FILES as serialised FileDescriptorProtos, like protoc's. */
function describeFiles(): Buffer[] {
  const descriptors = loadSync('google/protobuf/descriptor.proto');
  const codec = descriptors['google.protobuf.FileDescriptorProto'] as MessageTypeDefinition<object, object>;
  // Every message of a loaded package carries the descriptors of all files.
  const loaded = loadSync(Object.values(FILES), { keepCase: true });
  const { fileDescriptorProtos } = loaded['windtunnel.v1.QueryRequest'] as MessageTypeDefinition<object, object>;
  return fileDescriptorProtos.map((bytes) => {
    const file = codec.deserialize(bytes) as FileDescriptor;
    const path = FILES[file.package] as string;
    file.name = `${file.package.replaceAll('.', '/')}/${basename(path)}`;
    file.messageType?.forEach(repair);
    return codec.serialize(file);
  });
}

/**
 * Repairs descriptors of proto-loader, which strict clients refuse. Entries of `map<K, V>
 * row_count` must be called RowCountEntry, reserved ranges have exclusive ends, and all fields have
 * JSON names (google/protobuf/descriptor.proto).
 */
function repair(message: MessageDescriptor): void {
  for (const field of message.field ?? []) field.jsonName = camelCase(field.name);
  for (const range of message.reservedRange ?? []) range.end++;
  for (const nested of message.nestedType ?? []) {
    repair(nested);
    const map = nested.options?.mapEntry && message.field?.find(({ typeName }) => typeName === nested.name);
    if (!map) continue;
    nested.name = `${camelCase(`_${map.name}`)}Entry`;
    map.typeName = nested.name;
  }
}

function camelCase(name: string): string {
  return name.replaceAll(/_(.)/g, (_, next: string) => next.toUpperCase());
}

function reflectionProto(version: string): string {
  const entry = createRequire(import.meta.url).resolve('@grpc/reflection');
  return join(dirname(entry), `../proto/grpc/reflection/${version}/reflection.proto`);
}
