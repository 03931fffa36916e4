import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import type { ClientAccess } from '../../runtime/grpc-access.ts';
import { makeCertificates, type MadeCertificates } from './certificates.ts';
import { createClient } from './client.ts';
import { type FakeNode, startFakeNode } from './testing/fake-node.ts';
import { needing } from '../../runtime/testing/loud-skips.ts';

const TOKEN = 'a token for clients';

let made: MadeCertificates;
beforeAll(async () => {
  made = await makeCertificates(['127.0.0.1', 'localhost'], systemClock.wallTime());
});

let node: FakeNode | undefined;
afterEach(() => node?.close());

/** Resolves to 'ok' or the error's code. */
async function query(access: ClientAccess, host = '127.0.0.1'): Promise<string> {
  node ??= await startFakeNode(async () => ({}), { tls: made, token: TOKEN });
  const endpoints = [node.endpoint.replace('127.0.0.1', host)];
  try {
    const client = await createClient({ endpoints, timeoutMs: 5_000, ...access }).connect();
    try {
      await client.execute('select 1');
      return 'ok';
    } finally {
      await client.disconnect();
    }
  } catch (error) {
    return (error as { code: string }).code;
  }
}

test('a client gets in with the right authority and token only, by address and by name', async () => {
  const tls = { ca: made.ca };
  expect(await query({ tls, token: TOKEN })).toBe('ok');
  expect(await query({ tls, token: TOKEN }, 'localhost')).toBe('ok');
  expect(await query({ tls })).toBe('unauthenticated');
  expect(await query({ tls, token: 'another token' })).toBe('unauthenticated');
  expect(await query({ token: TOKEN })).toBe('connect-failed');
  expect(await query({ tls: true, token: TOKEN })).toBe('connect-failed');
  const other = await makeCertificates(['127.0.0.1'], systemClock.wallTime());
  expect(await query({ tls: { ca: other.ca }, token: TOKEN })).toBe('connect-failed');
  expect(node?.queries).toHaveLength(2);
});

test('a certificate for another address is not accepted', async () => {
  const other = await makeCertificates(['10.0.0.1'], systemClock.wallTime());
  node = await startFakeNode(async () => ({}), { tls: other });
  expect(await query({ tls: { ca: other.ca } })).toBe('connect-failed');
});

test('certificates hold from an hour ago for the days that were asked for, and name their hosts', async () => {
  const nowMs = Date.UTC(2030, 0, 31, 12);
  const { ca, cert } = await makeCertificates(['10.1.2.3', 'n1.example.com'], nowMs, 10);
  const [authority, node] = [new X509Certificate(ca), new X509Certificate(cert)];
  expect(node.verify(authority.publicKey)).toBe(true);
  expect([authority.ca, node.ca]).toEqual([true, false]);
  expect(node.subjectAltName).toBe('IP Address:10.1.2.3, DNS:n1.example.com');
  expect([Date.parse(node.validFrom), Date.parse(node.validTo)]).toEqual([nowMs - 3_600_000, nowMs + 864_000_000]);
});

const hasOpenssl = needing('openssl', spawnSync('openssl', ['version']).status === 0, 'a strict check of certificates');
test.runIf(hasOpenssl)('openssl verifies the certificates strictly', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'windtunnel-certificates-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, 'ca.pem'), made.ca);
  writeFileSync(join(cwd, 'node.pem'), made.cert);
  const verify = (...args: string[]) =>
    spawnSync('openssl', ['verify', '-x509_strict', '-CAfile', 'ca.pem', ...args, 'node.pem'], { cwd, encoding: 'utf8' });
  expect(verify('-purpose', 'sslserver', '-verify_ip', '127.0.0.1').stdout).toBe('node.pem: OK\n');
  expect(verify('-purpose', 'sslclient', '-verify_hostname', 'localhost').stdout).toBe('node.pem: OK\n');
  expect(verify('-verify_ip', '127.0.0.2').stderr).toContain('IP address mismatch');
});
