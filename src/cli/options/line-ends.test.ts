// Files that flags name, with each kind of line end. A comment in the first line must not swallow the rest.

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { describe, expect, onTestFinished, test } from 'vitest';
import { readProto } from '../../harness/workloads/grpc/protobuf-files.ts';
import { tlsOptionsAt } from '../../harness/workloads/tls.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { readNamedFile } from '../command.ts';
import { cookieHeaderOf } from './http-cookies.ts';

const PEM = readFileSync(join(import.meta.dirname, '../../harness/workloads/testing/server.pem'), 'utf8');

describe.for(['\n', '\r\n', '\r'])('lines that end with %j', (end) => {
  function save(text: string): string {
    const folder = makeTemporaryFolder('line-ends');
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'saved');
    writeFileSync(path, text.replaceAll('\n', end));
    return path;
  }

  test('in a file of cookies', async () => {
    const path = save('# Cookies\nlocalhost\tFALSE\t/\tFALSE\t0\ta\t1 \nlocalhost\tFALSE\t/\tFALSE\t0\tb\t2\n');
    expect(await cookieHeaderOf([path], new URL('http://localhost/'))).toBe('a=1; b=2');
  });

  test('in a .proto file', async () => {
    const path = save('// Shop\nsyntax = "proto3";\nmessage A {}\nservice Shop {\n  rpc Get (A) returns (A);\n}\n');
    expect([...(await readProto(path, [])).keys()]).toEqual(['Shop']);
  });

  test('in a certificate', async () => {
    const path = save(PEM);
    expect(tlsOptionsAt('tls', { cert: path, key: path, insecure: false })).toHaveProperty('context');
    expect(createSecureContext({ cert: await readNamedFile(path) })).toBeDefined();
  });
});
