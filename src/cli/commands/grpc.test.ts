import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readProto } from '../../harness/workloads/grpc/protobuf-files.ts';
import { parseInvocation } from '../command.ts';
import { grpc, grpcRequest } from './grpc.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-cli-grpc-'));
afterAll(() => rmSync(folder, { recursive: true }));

const requestOf = async (...args: string[]) => grpcRequest('127.0.0.1:1', 'a.S/Get', parseInvocation(grpc, args));

test.each([
  [['-d', '10'], /-d 10 is ambiguous.*Nothing was sent.*write --duration 10s/],
  [['-d', '1m30s'], /is ambiguous.*write --duration 1m30s/],
  [['-u', '10'], /unknown option '-u'; write --vus/],
  [['-d', '{}', '-d', '{}'], /--data may be given once/],
  [['-H', 'Bearer s3cret'], /^--header takes 'name: value'$/],
])('%j is refused', async (args, message) => {
  await expect(requestOf(...args)).rejects.toThrow(message);
});

test.each(['utf8', 'utf16le'] as const)('a request and .proto files in %s may have a byte order mark', async (encoding) => {
  const save = (name: string, text: string) => {
    writeFileSync(join(folder, name), `\uFEFF${text}\r\n`, encoding);
    return join(folder, name);
  };
  expect((await requestOf('-d', `@${save('request.json', '{"name": "é"}')}`)).workload).toMatchObject({ request: { name: 'é' } });
  save('m.proto', 'syntax = "proto3";\r\npackage a; message M {}');
  const proto = save('s.proto', 'syntax = "proto3"; package a; import "m.proto"; service S { rpc Get (M) returns (M); }');
  expect((await readProto(proto, [])).get('a.S')?.has('Get')).toBe(true);
});
