// Uses servers with version 1, v1alpha or neither, which send much or little at a time.

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http2';
import { join } from 'node:path';
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { status as grpcStatus } from '@grpc/grpc-js';
import { afterEach, expect, test, vi } from 'vitest';
import { startFakeNode } from '../../../reference/rpc/testing/fake-node.ts';
import type { GrpcWorkload } from './inputs.ts';
import { type GrpcCaller, grpcCaller, listenGrpc, refuse, reply } from './testing/server.ts';
import { closedPort } from '../testing/servers.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** Descriptors made by protoc, by file name. */
const set = fromBinary(FileDescriptorSetSchema, readFileSync(join(import.meta.dirname, 'testing/types.binpb')));
const files = new Map(set.file.map((file) => [file.name, toBinary(FileDescriptorProtoSchema, file)]));

function message(number: number, ...contents: readonly Uint8Array[]): Buffer {
  const writer = new BinaryWriter();
  for (const content of contents) writer.tag(number, WireType.LengthDelimited).bytes(content);
  return Buffer.from(writer.finish());
}

/** @param sendsAll whether a file comes with all its imports */
async function serverWith(version: string, sendsAll = false): Promise<string> {
  const answerTo = (field: number, name: string): Buffer => {
    if (field === 7) return message(6, message(1, message(1, Buffer.from('windtunnel.test.Types'))));
    const wanted = field === 4 && name.startsWith('windtunnel.test.Types') ? files.get('types.proto') : files.get(name);
    if (wanted === undefined) return message(7, Buffer.from([0x08, grpcStatus.NOT_FOUND]));
    return message(4, message(1, ...(sendsAll ? files.values() : [wanted])));
  };
  const server = await listenGrpc(createServer(), (stream, _, path) => {
    const chunks: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('end', () => {
      const request = Buffer.concat(chunks).subarray(5);
      if (path === `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`) {
        const reader = new BinaryReader(request);
        const [number] = reader.tag();
        reply(stream, answerTo(number, reader.string()));
      } else if (path === '/windtunnel.test.Types/Echo') reply(stream, request);
      else refuse(stream, grpcStatus.UNIMPLEMENTED);
    });
  });
  cleanups.push(server.close);
  return server.address;
}

async function caller(address: string, options: Partial<GrpcWorkload> = {}): Promise<GrpcCaller['call']> {
  const { call, close } = await grpcCaller(address, { kind: 'grpc', method: 'windtunnel.test.Types/Echo', ...options });
  cleanups.push(close);
  return call;
}

test.each([
  ['v1', false],
  ['v1alpha', true],
])('a server with %s needs no .proto file', async (version, sendsAll) => {
  const check = vi.fn<(reply: unknown) => void>();
  const request = { a_string: 'x', prices: { 7: { units: 9_007_199_254_740_993n } }, cost: { currency: 'EUR' } };
  const call = await caller(await serverWith(version, sendsAll), { request, check });
  expect(await call()).toMatchObject({ outcome: 'ok' });
  expect(check).toHaveBeenCalledWith(
    expect.objectContaining({
      aString: 'x',
      prices: { 7: { units: '9007199254740993', currency: '' } },
      cost: { units: '0', currency: 'EUR' },
    }),
  );
});

test('a server on Node, whose descriptors lack imports, packages and JSON names, needs no .proto file either', async () => {
  const node = await startFakeNode(async () => ({ nodeId: 'n1' }));
  cleanups.push(() => node.close());
  const check = vi.fn<(reply: unknown) => void>();
  const method = 'windtunnel.v1.QueryService/ExecuteQuery';
  const request = { query: 'SELECT ?', params: [{ text_value: 'a' }], timeoutMs: 1_000, context: { a: 'b' } };
  const call = await caller(node.endpoint, { method, request, check });
  expect(await call()).toMatchObject({ outcome: 'ok' });
  expect(node.queries).toMatchObject([{ sql: 'SELECT ?', params: ['a'] }]);
  expect(check).toHaveBeenCalledWith({ results: [], executionTimeMs: 0, nodeId: 'n1' });
});

test('a name that the server does not have is refused with those it has', async () => {
  const address = await serverWith('v1');
  await expect(caller(address, { method: 'windtunnel.test.Typs/Echo' })).rejects.toThrow(
    `there is no service 'windtunnel.test.Typs' in the server at ${address}; there is windtunnel.test.Types; did you mean 'windtunnel.test.Types'?`,
  );
  const misspelt = caller(address, { method: 'windtunnel.test.Types/Ecko' });
  await expect(misspelt).rejects.toThrow("has no method 'Ecko'; it has Echo; did you mean 'Echo'?");
  await expect(caller(address, { request: { a_strin: 'x' } })).rejects.toThrow("did you mean 'a_string'?");
});

test('a server without reflection needs the .proto file, and one that is not there needs something else', async () => {
  await expect(caller(await serverWith('v9'))).rejects.toThrow(
    "loads.a.workload: cannot get the description of 'windtunnel.test.Types/Echo' from the server: the server does not support gRPC server reflection; give the .proto file as loads.a.workload.proto, or with --proto",
  );
  await expect(caller(await closedPort())).rejects.toThrow(
    /server reflection failed: UNAVAILABLE no connection: connect ECONNREFUSED [^;]*; is the server running, and is this its address\?$/,
  );
});

test('imports without end are not followed for ever', async () => {
  const server = await listenGrpc(createServer(), (stream, call) => {
    const chain = Array.from({ length: 400 }, (_, at) => 400 * call + at);
    const descriptors = chain.map((number) =>
      Buffer.concat([message(1, Buffer.from(`${number}.proto`)), message(3, Buffer.from(`${number + 1}.proto`))]),
    );
    reply(stream, message(4, message(1, ...descriptors)));
  });
  cleanups.push(server.close);
  await expect(caller(server.address)).rejects.toThrow('the server describes the service in more than 1000 files or 16 MiB');
});
