import { chmodSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readAccess } from '../reference/rpc/access-files.ts';
import { readOrMakeSecret, readSecret, userSecret } from './shared-secret.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-secret-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

test('nodes that start at once agree on one secret, which only their user can read', async () => {
  const path = join(folder, 'windtunnel', 'secret');
  const secrets = await Promise.all(Array.from({ length: 9 }, () => userSecret({ XDG_STATE_HOME: folder })));
  expect(new Set(secrets).size).toBe(1);
  expect(secrets[0]).toMatch(/^[0-9a-f]{64}$/);
  expect(statSync(path).mode & 0o077).toBe(0);
  expect(readdirSync(join(path, '..'))).toEqual(['secret']);
  expect(await readOrMakeSecret(path)).toBe(secrets[0]);
});

test.each(['utf8', 'utf16le'] as const)(
  'a secret that Windows saved as %s is the same for nodes and clients',
  async (encoding) => {
    const path = join(folder, 'token');
    writeFileSync(path, '\ufeff0123456789abcdef\r\n', encoding);
    expect(await readSecret(path)).toBe('0123456789abcdef');
    expect(await readAccess({ tokenFile: path })).toMatchObject({ token: '0123456789abcdef' });
  },
);

test('a user without a home has it in a temporary folder, unless that is open to others', async () => {
  const home = join(folder, 'file');
  writeFileSync(home, '');
  const secret = await userSecret({ XDG_STATE_HOME: home }, folder);
  expect(await userSecret({ XDG_STATE_HOME: home }, folder)).toBe(secret);
  const [made = ''] = readdirSync(folder).filter((name) => name.startsWith('windtunnel-secret-'));
  chmodSync(join(folder, made), 0o755);
  await expect(userSecret({ XDG_STATE_HOME: home }, folder)).rejects.toThrow('--secret-file');
});

test('a secret that is missing or short is refused, naming the file', async () => {
  const path = join(folder, 'mine');
  await expect(readSecret(path)).rejects.toThrow(path);
  writeFileSync(path, 'short\n');
  await expect(readSecret(path)).rejects.toThrow('has 5 characters');
  await expect(readOrMakeSecret(join(path, 'below'))).rejects.toThrow('--secret-file');
});
