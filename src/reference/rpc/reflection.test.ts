import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Client, credentials } from '@grpc/grpc-js';
import { loadSync, type MessageTypeDefinition } from '@grpc/proto-loader';
import { afterEach, expect, test } from 'vitest';
import { type FakeNode, startFakeNode } from './testing/fake-node.ts';

const PROTO = '../../../node_modules/@grpc/reflection/build/proto/grpc/reflection/v1/reflection.proto';

interface Message {
  name: string;
  field: { name: string; typeName?: string; jsonName: string }[];
  nestedType: Message[];
  reservedRange: { start: number; end: number }[];
  options?: { mapEntry?: boolean };
}

interface File {
  name: string;
  messageType: Message[];
  service: { name: string }[];
}

let node: FakeNode;
afterEach(() => node.close());

/** Sends one request to a node's reflection service and returns the decoded answer. */
async function ask<Answer>(request: object): Promise<Answer> {
  node = await startFakeNode(async () => ({}));
  const client = new Client(node.endpoint, credentials.createInsecure());
  const types = loadSync(fileURLToPath(new URL(PROTO, import.meta.url)), { defaults: true });
  const { serialize } = types['grpc.reflection.v1.ServerReflectionRequest'] as MessageTypeDefinition<object, object>;
  const { deserialize } = types['grpc.reflection.v1.ServerReflectionResponse'] as MessageTypeDefinition<object, object>;
  try {
    return await new Promise((resolve, reject) => {
      const path = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo';
      const stream = client.makeBidiStreamRequest(path, (value: object) => Buffer.from(serialize(value)), deserialize);
      stream.on('error', reject).on('data', (answer: Answer) => {
        resolve(answer);
        stream.end();
      });
      stream.write(request);
    });
  } finally {
    client.close();
  }
}

async function fileOf(symbol: string): Promise<File> {
  const answer = await ask<{ fileDescriptorResponse: { fileDescriptorProto: Buffer[] } }>({ fileContainingSymbol: symbol });
  const codec = loadSync('google/protobuf/descriptor.proto', { defaults: true })['google.protobuf.FileDescriptorProto'];
  const [bytes] = answer.fileDescriptorResponse.fileDescriptorProto;
  return (codec as MessageTypeDefinition<object, File>).deserialize(bytes as Buffer);
}

test('reflection lists every service of a node', async () => {
  const answer = await ask<{ listServicesResponse: { service: { name: string }[] } }>({ listServices: '' });
  expect(answer.listServicesResponse.service.map(({ name }) => name).sort()).toEqual([
    'grpc.health.v1.Health',
    'grpc.reflection.v1.ServerReflection',
    'grpc.reflection.v1alpha.ServerReflection',
    'windtunnel.peer.v1.PeerService',
    'windtunnel.v1.ClusterService',
    'windtunnel.v1.QueryService',
  ]);
});

test.each([
  ['windtunnel.v1.QueryService', 'windtunnel/v1/query.proto', './query.proto'],
  ['windtunnel.peer.v1.PeerService', 'windtunnel/peer/v1/peer.proto', './peer.proto'],
])('%s is described with the names of its .proto file', async (service, name, path) => {
  const file = await fileOf(service);
  expect(file.name).toBe(name);
  const source = readFileSync(new URL(path, import.meta.url), 'utf8');
  const written = [...source.matchAll(/^ +(?:repeated )?[\w.]+(?:<[\w, ]+>)? (\w+) = \d+;/gm)].map(([, field]) => field);
  expect(written.length).toBeGreaterThan(20);
  expect(new Set(file.messageType.flatMap(({ field }) => field.map((one) => one.name)))).toEqual(new Set(written));
});

// The rules that grpcurl applies to descriptors. grpcurl.long.test.ts uses grpcurl itself.
test('map entries, reserved ranges and JSON names are those that protoc writes', async () => {
  const request = (await fileOf('windtunnel.v1.QueryRequest')).messageType.find(({ name }) => name === 'QueryRequest');
  expect(request?.field.find(({ name }) => name === 'context')?.typeName).toBe('ContextEntry');
  expect(request?.nestedType).toMatchObject([{ name: 'ContextEntry', options: { mapEntry: true } }]);
  expect(request?.field.find(({ name }) => name === 'oldest_pending')?.jsonName).toBe('oldestPending');
  await node.close();
  const frame = (await fileOf('windtunnel.peer.v1.PeerFrame')).messageType.find(({ name }) => name === 'PeerFrame');
  expect(frame?.reservedRange).toMatchObject([{ start: 2, end: 3 }]);
});
