// A node as seen by a standard client without our .proto files. Needs `grpcurl` on PATH, which
// .ci/run installs.

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Running, start } from '../../../src/cli/testing/windtunnel.ts';

const isHere = spawnSync('grpcurl', ['-version']).status === 0;
if (!isHere) process.stderr.write('\n!!! SKIPPED: reflection was NOT tested with grpcurl: there is none on the PATH\n\n');

let folder: string;
let node: Running;
let endpoint: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-grpcurl-'));
  const where = ['--listen', '127.0.0.1:0', '--http', '127.0.0.1:0', '--data', folder];
  node = start(['node', '--id', 'n1', '--cluster', 'c', ...where]);
  await node.printed(/"role":"leader"/);
  endpoint = `127.0.0.1:${/"grpcPort":(\d+)/.exec(node.out())?.[1]}`;
}, 60_000);
afterAll(async () => {
  node.child.kill('SIGKILL');
  await node.ended;
  rmSync(folder, { recursive: true, force: true });
});

function grpcurl(...args: string[]): string {
  const { status, stdout, stderr } = spawnSync('grpcurl', ['-plaintext', ...args], { encoding: 'utf8' });
  expect(stderr).toBe('');
  expect(status).toBe(0);
  return stdout;
}

test.skipIf(!isHere)(
  'grpcurl lists, describes and calls every service',
  () => {
    const services = grpcurl(endpoint, 'list').trim().split('\n');
    expect(services).toEqual(expect.arrayContaining(['grpc.health.v1.Health', 'windtunnel.v1.QueryService']));
    for (const service of services) expect(grpcurl(endpoint, 'describe', service)).toContain(`${service} is a service`);
    expect(grpcurl(endpoint, 'describe', 'windtunnel.v1.QueryRequest')).toContain('map<string, string> context = 7;');

    const call = (method: string, request: object) =>
      JSON.parse(grpcurl('-d', JSON.stringify(request), endpoint, method)) as unknown;
    expect(call('grpc.health.v1.Health/Check', {})).toEqual({ status: 'SERVING' });
    const query = (request: object) => call('windtunnel.v1.QueryService/ExecuteQuery', request);
    query({ query: 'create table t (v)' });
    query({ query: 'insert into t values (?)', params: [{ integer_value: '9007199254740993' }] });
    expect(query({ query: 'select v from t', context: { traceparent: '' } })).toMatchObject({
      results: [{ columns: ['v'], rows: [{ values: [{ integerValue: '9007199254740993' }] }] }],
    });
  },
  60_000,
);
