// Parses .proto files with protobufjs, and converts the results to descriptors.

import { createRequire } from 'node:module';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { create, createFileRegistry, type MessageInitShape } from '@bufbuild/protobuf';
import {
  type DescriptorProtoSchema,
  Edition,
  FeatureSet_FieldPresence,
  FeatureSet_Utf8Validation,
  type FieldDescriptorProtoSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as FieldType,
  FileDescriptorSetSchema,
  type ServiceDescriptorProtoSchema,
} from '@bufbuild/protobuf/wkt';
import protobuf from 'protobufjs';
import { existsSync } from 'node:fs';
import { readSavedText, withLineFeeds } from '../../../runtime/saved-text.ts';
import { jsonNameOf, type Services, servicesOf } from './protobuf-schema.ts';

type Definitions = ReturnType<protobuf.NamespaceBase['toJSON']>;
type Message = MessageInitShape<typeof DescriptorProtoSchema>;
type Field = MessageInitShape<typeof FieldDescriptorProtoSchema>;
type Service = MessageInitShape<typeof ServiceDescriptorProtoSchema>;

/**
 * Reads a .proto file and its imports, from `importPaths`, the file's own folder or the working
 * directory. Throws Error for missing files and wrong syntax.
 */
export async function readProto(path: string, importPaths: readonly string[]): Promise<Services> {
  return describe(await loadProto(path, importPaths));
}

/** Returns the paths of a .proto file and its imports. Throws as `readProto` does. */
export async function protoFiles(path: string, importPaths: readonly string[]): Promise<readonly string[]> {
  const { files } = await loadProto(path, importPaths);
  return files.filter(existsSync);
}

/** Like `readProto` and `protoFiles`, for code that cannot wait. */
export function readProtoSync(
  path: string,
  importPaths: readonly string[],
): { readonly services: Services; readonly files: readonly string[] } {
  const root = createRoot(path, importPaths).loadSync(resolve(path), { keepCase: true });
  root.resolveAll();
  return { services: describe(root), files: root.files.filter(existsSync) };
}

function createRoot(path: string, importPaths: readonly string[]): protobuf.Root {
  const file = resolve(path);
  const folders = [...importPaths.map((folder) => resolve(folder)), dirname(file), process.cwd()];
  // Register descriptor.proto, which files with custom options import.
  const descriptors = createRequire(import.meta.url)('protobufjs/google/protobuf/descriptor.json') as Definitions;
  protobuf.common('google/protobuf/descriptor.proto', descriptors);
  const root = new protobuf.Root();
  root.resolvePath = (_, wanted) =>
    isAbsolute(wanted) ? wanted : (folders.map((folder) => join(folder, wanted)).find(existsSync) ?? wanted);
  return root;
}

async function loadProto(path: string, importPaths: readonly string[]): Promise<protobuf.Root> {
  const root = createRoot(path, importPaths);
  root.fetch = (wanted, done) =>
    void readSavedText(wanted).then(
      (text) => done(null as never, withLineFeeds(text)),
      (error: Error) => done(error),
    );
  await root.load(resolve(path), { keepCase: true });
  root.resolveAll();
  return root;
}

/**
 * Puts all types into one file, in which each package becomes a message. Names stay the same, and packages may use each other in
 * any order.
 */
function describe(root: protobuf.Root): Services {
  const { nestedType = [], enumType = [] } = messageOf(root);
  // Each field has explicit features, because its own file may have another syntax.
  const syntax = { syntax: 'editions', edition: Edition.EDITION_2023 };
  const options = { features: { utf8Validation: FeatureSet_Utf8Validation.NONE } };
  const types = { name: 'types.proto', ...syntax, options, messageType: nestedType, enumType };
  const services = servicesIn(root).map((service) => ({
    name: `${service.fullName}.proto`,
    ...syntax,
    package: service.parent?.fullName.slice(1) ?? '',
    service: [serviceOf(service)],
  }));
  return servicesOf(createFileRegistry(create(FileDescriptorSetSchema, { file: [types, ...services] })));
}

function servicesIn(space: protobuf.NamespaceBase): protobuf.Service[] {
  return space.nestedArray.flatMap((each) =>
    each instanceof protobuf.Service ? [each] : each instanceof protobuf.Namespace ? servicesIn(each) : [],
  );
}

function serviceOf({ name, methodsArray }: protobuf.Service): Service {
  const method = methodsArray.map((each) => ({
    name: each.name,
    inputType: each.resolvedRequestType?.fullName ?? '',
    outputType: each.resolvedResponseType?.fullName ?? '',
    clientStreaming: each.requestStream === true,
    serverStreaming: each.responseStream === true,
  }));
  return { name, method };
}

function messageOf(space: protobuf.NamespaceBase): Message {
  const type = space instanceof protobuf.Type ? space : undefined;
  // Leave out extensions, whose names begin with a dot, because JSON cannot represent them.
  const fields = type?.fieldsArray.filter(({ name }) => !name.startsWith('.')) ?? [];
  const nested = space.nestedArray.filter((each) => each instanceof protobuf.Namespace);
  const enums = space.nestedArray.filter((each) => each instanceof protobuf.Enum);
  return {
    name: space.name,
    field: fields.map((field) => fieldOf(field, type?.oneofsArray ?? [])),
    oneofDecl: type?.oneofsArray.map(({ name }) => ({ name })) ?? [],
    nestedType: [...nested.map(messageOf), ...fields.filter((field) => field instanceof protobuf.MapField).map(entryOf)],
    enumType: enums.map(({ name, values }) => ({
      name,
      value: Object.entries(values).map(([each, number]) => ({ name: each, number })),
    })),
  };
}

function fieldOf(field: protobuf.Field, oneofs: readonly protobuf.OneOf[]): Field {
  const { name, id, required, repeated, packed, partOf, options, parent } = field;
  const isMap = field instanceof protobuf.MapField;
  return {
    name,
    number: id,
    jsonName: (options?.['json_name'] as string | undefined) ?? jsonNameOf(name),
    label: isMap || repeated ? Label.REPEATED : required ? Label.REQUIRED : Label.OPTIONAL,
    ...(isMap ? { type: FieldType.MESSAGE, typeName: `${parent?.fullName}.${entryName(field)}` } : typeOf(field)),
    ...(partOf && { oneofIndex: oneofs.indexOf(partOf), proto3Optional: partOf.isProto3Optional }),
    options: {
      packed,
      features: {
        fieldPresence: field.hasPresence ? FeatureSet_FieldPresence.EXPLICIT : FeatureSet_FieldPresence.IMPLICIT,
      },
    },
  };
}

/** Returns the message type that describes one entry of a map field. */
function entryOf(field: protobuf.Field & protobuf.MapField): Message {
  const key = { name: 'key', number: 1, label: Label.OPTIONAL, type: scalarOf(field.keyType) };
  const value = { name: 'value', number: 2, label: Label.OPTIONAL, ...typeOf(field) };
  return { name: entryName(field), field: [key, value], options: { mapEntry: true } };
}

function entryName({ name }: protobuf.Field): string {
  return `${jsonNameOf(`_${name}`)}Entry`;
}

function typeOf({ type, resolvedType, delimited }: protobuf.Field): Pick<Field, 'type' | 'typeName'> {
  if (resolvedType === null) return { type: scalarOf(type) };
  const isEnum = resolvedType instanceof protobuf.Enum;
  return { type: isEnum ? FieldType.ENUM : delimited ? FieldType.GROUP : FieldType.MESSAGE, typeName: resolvedType.fullName };
}

/**
 * Returns the field type of a scalar.
 * @param name such as 'sfixed64'
 */
function scalarOf(name: string): FieldType {
  return FieldType[name.toUpperCase() as keyof typeof FieldType];
}
