// Makes certificates for a cluster started with --tls: an authority, and one certificate shared by
// all nodes. Node can read certificates but not write them.

import { KeyObject } from 'node:crypto';
import { isIP } from 'node:net';

export interface MadeCertificates {
  /** PEM certificate of the authority that clients and nodes trust. Its key is not kept. */
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

const DAY_MS = 86_400_000;

/**
 * @param hosts names and IP addresses of the nodes
 * @param nowMs start of the validity, milliseconds since the Unix epoch
 */
export async function makeCertificates(hosts: readonly string[], nowMs: number, days = 825): Promise<MadeCertificates> {
  // The library needs this polyfill first. The polyfill changes the global `Reflect`, so both load only on demand.
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');
  const makeKeys = () => crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign', 'verify']);
  const [authority, node] = await Promise.all([makeKeys(), makeKeys()]);
  const issued = {
    issuer: 'CN=windtunnel authority',
    signingKey: authority.privateKey,
    signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
    // Allows for clocks that are up to an hour behind.
    notBefore: new Date(nowMs - DAY_MS / 24),
    notAfter: new Date(nowMs + days * DAY_MS),
  };
  const ca = await x509.X509CertificateGenerator.create({
    ...issued,
    subject: issued.issuer,
    publicKey: authority.publicKey,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(authority.publicKey),
    ],
  });
  const cert = await x509.X509CertificateGenerator.create({
    ...issued,
    subject: 'CN=windtunnel node',
    publicKey: node.publicKey,
    extensions: [
      new x509.SubjectAlternativeNameExtension(hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }))),
      await x509.AuthorityKeyIdentifierExtension.create(authority.publicKey),
    ],
  });
  const key = KeyObject.from(node.privateKey).export({ type: 'pkcs8', format: 'pem' });
  // PEM files are often joined, so each ends with a line break.
  return { ca: `${ca.toString('pem')}\n`, cert: `${cert.toString('pem')}\n`, key };
}
