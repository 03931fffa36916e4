// Our statuses beside grpcurl's, on the same servers: scripted ones, etcd (gRPC for Go) and nginx.

import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import type { Answer } from '../operation.ts';
import { ENDINGS, listenWith } from './testing/endings.ts';
import { grpcCaller } from './testing/server.ts';
import { closedPort } from '../testing/servers.ts';

const missing = Object.entries({ grpcurl: '-version', etcd: '--version', nginx: '-v' })
  .filter(([program, flag]) => spawnSync(program, [flag]).status !== 0)
  .map(([program]) => program);
if (missing.length > 0)
  process.stderr.write(`\n!!! SKIPPED: gRPC statuses did NOT meet ${missing.join(', ')}: not on the PATH\n\n`);

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-grpc-peers-'));
const PROTO = join(folder, 'etcd.proto');
// Empty messages are enough: the fields of the replies are skipped.
writeFileSync(
  PROTO,
  `syntax = "proto3"; package etcdserverpb; message Empty {}
  service Maintenance { rpc Status (Empty) returns (Empty); }
  service KV { rpc Put (Empty) returns (Empty); }
  service Watch { rpc Watch (stream Empty) returns (stream Empty); }`,
);
const STATUS = 'etcdserverpb.Maintenance/Status';
/** etcd never answers a watch that asks for nothing. */
const SILENT = 'etcdserverpb.Watch/Watch';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function start(program: string, ...args: string[]): ChildProcess {
  const child = spawn(program, args, { stdio: 'ignore' });
  const exited = once(child, 'exit');
  cleanups.push(() => child.kill('SIGKILL') && exited);
  return child;
}

/** @returns a call, and a promise that resolves when grpcurl is about to send it */
function grpcurl(address: string, method: string, seconds = 20): { code: Promise<string>; sending: Promise<unknown> } {
  const args = ['-v', '-plaintext', '-max-time', `${seconds}`, '-import-path', folder, '-proto', 'etcd.proto', address, method];
  const [code, sending] = [Promise.withResolvers<string>(), Promise.withResolvers<void>()];
  const { stdout } = execFile('grpcurl', args, (error, _, stderr) => {
    const name = /(?:Code:|code =) (\w+)/.exec(stderr)?.[1]?.replace('Canceled', 'Cancelled');
    code.resolve(error === null ? 'OK' : (name?.replaceAll(/(?<=.)(?=[A-Z])/g, '_').toUpperCase() ?? stderr));
  });
  stdout?.on('data', (text: string) => text.includes('Request metadata') && sending.resolve());
  return { code: code.promise, sending: sending.promise };
}

async function caller(address: string, method: string, timeoutMs = 20_000): Promise<() => Promise<string>> {
  const { call, close } = await grpcCaller(address, { kind: 'grpc', proto: PROTO, method }, timeoutMs);
  cleanups.push(close);
  const codeOf = (answer: Answer) => (answer.outcome === 'ok' ? 'OK' : answer.code);
  return async () => codeOf(await call());
}

async function both(address: string, method: string): Promise<string[]> {
  const call = await caller(address, method);
  return Promise.all([call(), grpcurl(address, method).code]);
}

async function startEtcd(): Promise<{ address: string; etcd: ChildProcess }> {
  const [address, peer] = [await closedPort(), await closedPort()];
  const urls = [
    `--listen-client-urls=http://${address}`,
    `--advertise-client-urls=http://${address}`,
    `--listen-peer-urls=http://${peer}`,
  ];
  const etcd = start('etcd', `--data-dir=${mkdtempSync(join(folder, 'etcd-'))}`, ...urls);
  await expect.poll(await caller(address, STATUS), { timeout: 60_000 }).toBe('OK');
  return { address, etcd };
}

/** grpcurl 1.9.3 agrees with us on these. 1.9.4 waits for the page, and says INTERNAL and UNKNOWN. */
const DISPUTED = ['a page without end', 'OK with 503', 'a status that is no number'];
const UNDISPUTED = ENDINGS.filter(([name]) => !DISPUTED.includes(name));

test.skipIf(missing.includes('grpcurl')).each(UNDISPUTED)('grpcurl, after %s: %s', async (_, code, end) => {
  const server = await listenWith(end);
  cleanups.push(server.close);
  expect(await grpcurl(server.address, STATUS).code).toBe(code);
});

describe.skipIf(missing.includes('grpcurl') || missing.includes('etcd'))('etcd', { timeout: 120_000 }, () => {
  test('refuses, stalls, freezes and is killed', async () => {
    const { address, etcd } = await startEtcd();
    expect(await both(address, 'etcdserverpb.KV/Put')).toEqual(['INVALID_ARGUMENT', 'INVALID_ARGUMENT']);

    // A ping after each timeout would make etcd close the connection.
    const stalled = await caller(address, SILENT, 200);
    for (let count = 0; count < 8; count++) expect(await stalled()).toBe('DEADLINE_EXCEEDED');

    const [frozen, killed] = [grpcurl(address, SILENT, 3), grpcurl(address, SILENT)];
    const ours = (await caller(address, SILENT))();
    await Promise.all([frozen.sending, killed.sending]);
    etcd.kill('SIGSTOP');
    expect(await Promise.all([stalled(), frozen.code])).toEqual(['DEADLINE_EXCEEDED', 'DEADLINE_EXCEEDED']);
    etcd.kill('SIGKILL');
    expect(await Promise.all([ours, killed.code])).toEqual(['UNAVAILABLE', 'UNAVAILABLE']);
  });

  test.skipIf(missing.includes('nginx'))('is killed behind nginx', async () => {
    const { address, etcd } = await startEtcd();
    const proxy = await closedPort();
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${folder};`);
    writeFileSync(
      join(folder, 'nginx.conf'),
      `daemon off; master_process off; pid nginx.pid; error_log error.log; events {}
      http { access_log off; ${temporary.join(' ')} server { listen ${proxy} http2;
        location / { grpc_pass ${address}; }
        location /etcdserverpb.KV { deny all; } } }`,
    );
    start('nginx', '-p', folder, '-c', 'nginx.conf');
    await expect.poll(await caller(proxy, STATUS), { timeout: 60_000 }).toBe('OK');
    expect(await both(proxy, STATUS)).toEqual(['OK', 'OK']);
    expect(await both(proxy, 'etcdserverpb.KV/Put')).toEqual(['PERMISSION_DENIED', 'PERMISSION_DENIED']);
    etcd.kill('SIGKILL');
    await once(etcd, 'exit');
    expect(await both(proxy, STATUS)).toEqual(['UNAVAILABLE', 'UNAVAILABLE']);
  });
});
