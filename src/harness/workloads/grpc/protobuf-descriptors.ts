import { create, createFileRegistry } from '@bufbuild/protobuf';
import { type DescriptorProto, type FileDescriptorProto, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { jsonNameOf, type Services, servicesOf } from './protobuf-schema.ts';

/**
 * Returns the services that the descriptors define. `files` must include all imports, in any order. This function changes `files`
 * to fill in their missing parts. Throws Error for a type that no file has.
 */
export function servicesOfDescriptors(files: readonly FileDescriptorProto[]): Services {
  complete(files);
  const ordered = new Set<FileDescriptorProto>();
  const visited = new Set<string>();
  const add = (file: FileDescriptorProto): void => {
    if (visited.has(file.name)) return;
    visited.add(file.name);
    for (const other of files) if (file.dependency.includes(other.name)) add(other);
    ordered.add(file);
  };
  files.forEach(add);
  return servicesOf(createFileRegistry(create(FileDescriptorSetSchema, { file: [...ordered] })));
}

/**
 * Completes the descriptors that Node servers send, which come from protobufjs. They lack imports and JSON names. Their type
 * names are those of the .proto file, and resolve from the innermost scope outwards (google/protobuf/descriptor.proto,
 * type_name).
 */
function complete(files: readonly FileDescriptorProto[]): void {
  const homes = new Map<string, FileDescriptorProto>();
  for (const file of files) {
    for (const { name } of file.enumType) homes.set(within(file.package, name), file);
    for (const [scope, { enumType }] of messagesOf(file.package, file.messageType)) {
      homes.set(scope, file);
      for (const { name } of enumType) homes.set(within(scope, name), file);
    }
  }
  const absolute = (type: string, scope: string, file: FileDescriptorProto): string => {
    if (type === '') return type;
    const name = type.startsWith('.')
      ? type.slice(1)
      : (scopesOf(scope)
          .map((each) => within(each, type))
          .find((each) => homes.has(each)) ?? type);
    const home = homes.get(name);
    if (home !== undefined && home !== file && !file.dependency.includes(home.name)) file.dependency.push(home.name);
    return `.${name}`;
  };
  for (const file of files) {
    for (const [scope, message] of messagesOf(file.package, file.messageType))
      for (const field of message.field) {
        field.jsonName ||= jsonNameOf(field.name);
        field.typeName = absolute(field.typeName, scope, file);
      }
    for (const method of file.service.flatMap((service) => service.method)) {
      method.inputType = absolute(method.inputType, file.package, file);
      method.outputType = absolute(method.outputType, file.package, file);
    }
  }
}

function* messagesOf(scope: string, messages: readonly DescriptorProto[]): Generator<[string, DescriptorProto]> {
  for (const message of messages) {
    const name = within(scope, message.name);
    yield [name, message];
    yield* messagesOf(name, message.nestedType);
  }
}

/** Returns a scope and all enclosing ones: 'a.b' gives 'a.b', 'a' and ''. */
function scopesOf(scope: string): string[] {
  return scope === '' ? [''] : [scope, ...scopesOf(scope.slice(0, Math.max(0, scope.lastIndexOf('.'))))];
}

function within(scope: string, name: string): string {
  return scope === '' ? name : `${scope}.${name}`;
}
