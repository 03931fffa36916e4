// Files for `cluster up --tls`: the nodes' certificates and secret, and the clients' token.

import { X509Certificate } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../runtime/clock.ts';
import { readOrMakeSecret } from '../../runtime/shared-secret.ts';
import type { AccessFiles } from '../../reference/rpc/access-files.ts';
import { makeCertificates } from '../../reference/rpc/certificates.ts';

const DAY_MS = 86_400_000;

/** Creates the TLS files that are missing or about to expire. Returns the files for clients and the arguments for nodes. */
export async function prepareTls(
  data: string,
  clock: Clock,
): Promise<{ readonly access: Required<AccessFiles>; readonly nodeArguments: readonly string[] }> {
  const folder = join(data, 'tls');
  const [ca, cert, key, secret, token] = ['ca.pem', 'node.pem', 'node.key', 'secret', 'token'].map((name) =>
    join(folder, name),
  ) as [string, string, string, string, string];
  if (!(await isValid(cert, clock))) {
    const made = await makeCertificates(['127.0.0.1', 'localhost'], clock.wallTime());
    await mkdir(data, { recursive: true });
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await writeFile(ca, made.ca);
    await writeFile(key, made.key, { mode: 0o600 });
    await writeFile(cert, made.cert);
  }
  await Promise.all([secret, token].map(readOrMakeSecret));
  const nodeArguments = [
    `--tls-cert=${cert}`,
    `--tls-key=${key}`,
    `--tls-ca=${ca}`,
    `--secret-file=${secret}`,
    `--token-file=${token}`,
  ];
  return { access: { ca, tokenFile: token }, nodeArguments };
}

async function isValid(path: string, clock: Clock): Promise<boolean> {
  const text = await readFile(path, 'utf8').catch(() => undefined);
  return text !== undefined && Date.parse(new X509Certificate(text).validTo) > clock.wallTime() + DAY_MS;
}
