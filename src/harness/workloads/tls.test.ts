import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { needing } from '../../runtime/testing/loud-skips.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { withoutSecrets } from '../result/storage/secrets.ts';
import type { TlsOptions } from './inputs.ts';
import { sendOnce } from './testing/servers.ts';

const [PEM, PHRASE] = [join(import.meta.dirname, 'testing/server.pem'), 'open-sesame'];
const hasOpenssl = needing('openssl', spawnSync('openssl', ['version']).status === 0, 'PFX files and passphrases');

test.runIf(hasOpenssl)('a client certificate may be a PFX file, or have a key with a passphrase', async () => {
  const folder = makeTemporaryFolder('tls');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [pfx, key] = [join(folder, 'client.pfx'), join(folder, 'key.pem')];
  spawnSync('openssl', ['pkcs12', '-export', '-in', PEM, '-out', pfx, '-passout', `pass:${PHRASE}`]);
  spawnSync('openssl', ['pkey', '-aes128', '-in', PEM, '-out', key, '-passout', `pass:${PHRASE}`]);
  const options = { cert: readFileSync(PEM), key: readFileSync(PEM), requestCert: true, rejectUnauthorized: false };
  const server = createServer(options, ({ socket }, response) =>
    response.writeHead((socket as TLSSocket).getPeerX509Certificate() === undefined ? 401 : 200).end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const send = (tls: TlsOptions) => sendOnce({ kind: 'http', url, tls: { insecure: true, ...tls } });

  expect(await send({})).toMatchObject({ code: 'HTTP_401' });
  expect(await send({ pfx, passphrase: PHRASE })).toMatchObject({ outcome: 'ok' });
  expect(await send({ cert: PEM, key, passphrase: PHRASE })).toMatchObject({ outcome: 'ok' });
  await expect(send({ pfx })).rejects.toThrow('tls: the PFX file needs a passphrase');
  await expect(send({ cert: PEM, key })).rejects.toThrow('tls: the key needs a passphrase');
  await expect(send({ cert: PEM, key, passphrase: 'wrong' })).rejects.toThrow('tls: the key has another passphrase');
  await expect(send({ pfx, cert: PEM })).rejects.toThrow('must have either pfx, or cert and key');
});

test('results do not show a passphrase', () => {
  expect(withoutSecrets({ tls: { passphrase: 'first-phrase' } })).toEqual({ tls: { passphrase: '***' } });
});
