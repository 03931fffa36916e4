// Makes certificates for a cluster started with --tls: an authority, and one certificate shared by
// all nodes. Node cannot write certificates, so this file encodes the few fields that RFC 5280
// requires in DER (ITU-T X.690).

import { createHash, generateKeyPairSync, type KeyObject, randomBytes, sign, X509Certificate } from 'node:crypto';
import { isIPv4 } from 'node:net';

export interface MadeCertificates {
  /** PEM certificate of the authority that clients and nodes trust. Its key is not kept. */
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

const DAY_MS = 86_400_000;

/** A DER BOOLEAN. */
const TRUE = Buffer.from([0x01, 0x01, 0xff]);

const OID = {
  commonName: [0x55, 0x04, 0x03],
  ecdsaWithSha256: [0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02],
  subjectKeyIdentifier: [0x55, 0x1d, 0x0e],
  keyUsage: [0x55, 0x1d, 0x0f],
  subjectAltName: [0x55, 0x1d, 0x11],
  basicConstraints: [0x55, 0x1d, 0x13],
  authorityKeyIdentifier: [0x55, 0x1d, 0x23],
} as const;

/**
 * @param hosts names and IPv4 addresses of the nodes
 * @param nowMs start of the validity, milliseconds since the Unix epoch
 */
export function makeCertificates(hosts: readonly string[], nowMs: number, days = 825): MadeCertificates {
  const authority = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const node = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  // Allows for clocks that are up to an hour behind.
  const validity = sequence(time(nowMs - DAY_MS / 24), time(nowMs + days * DAY_MS));
  const issuer = nameOf('windtunnel authority');
  const issue = (subject: Buffer, publicKey: KeyObject, extensions: readonly Buffer[]) =>
    certificate({ issuer, subject, publicKey, validity, extensions, signer: authority.privateKey });
  const alternatives = hosts.map((host) =>
    isIPv4(host) ? encode(0x87, Buffer.from(host.split('.').map(Number))) : encode(0x82, Buffer.from(host)),
  );
  return {
    ca: issue(issuer, authority.publicKey, [
      extension(OID.basicConstraints, sequence(TRUE), 'critical'),
      // keyCertSign, cRLSign
      extension(OID.keyUsage, encode(0x03, Buffer.from([1, 0x06])), 'critical'),
      extension(OID.subjectKeyIdentifier, encode(0x04, identifierOf(authority.publicKey))),
    ]),
    cert: issue(nameOf('windtunnel node'), node.publicKey, [
      extension(OID.subjectAltName, sequence(...alternatives)),
      extension(OID.authorityKeyIdentifier, sequence(encode(0x80, identifierOf(authority.publicKey)))),
    ]),
    key: node.privateKey.export({ type: 'pkcs8', format: 'pem' }),
  };
}

/** Returns PEM. */
function certificate(fields: {
  issuer: Buffer;
  subject: Buffer;
  publicKey: KeyObject;
  validity: Buffer;
  extensions: readonly Buffer[];
  signer: KeyObject;
}): string {
  const { issuer, subject, publicKey, validity, extensions, signer } = fields;
  const algorithm = sequence(encode(0x06, Buffer.from(OID.ecdsaWithSha256)));
  const serial = randomBytes(16);
  // A serial number must be positive and have no leading zero.
  serial.writeUInt8((serial.readUInt8() & 0x3f) | 0x40);
  const signed = sequence(
    encode(0xa0, encode(0x02, Buffer.from([2]))),
    encode(0x02, serial),
    algorithm,
    issuer,
    validity,
    subject,
    publicKey.export({ type: 'spki', format: 'der' }),
    encode(0xa3, sequence(...extensions)),
  );
  const signature = encode(0x03, Buffer.concat([Buffer.from([0]), sign('sha256', signed, signer)]));
  return new X509Certificate(sequence(signed, algorithm, signature)).toString();
}

function nameOf(commonName: string): Buffer {
  const attribute = sequence(encode(0x06, Buffer.from(OID.commonName)), encode(0x0c, Buffer.from(commonName)));
  return sequence(encode(0x31, attribute));
}

function extension(id: readonly number[], value: Buffer, critical?: 'critical'): Buffer {
  return sequence(encode(0x06, Buffer.from(id)), ...(critical ? [TRUE] : []), encode(0x04, value));
}

function identifierOf(publicKey: KeyObject): Buffer {
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest()
    .subarray(0, 20);
}

/** Encodes a UTCTime, which RFC 5280 requires for dates up to 2049. */
function time(ms: number): Buffer {
  const text = new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, '');
  return encode(0x17, Buffer.from(text.slice(2)));
}

function sequence(...parts: readonly Buffer[]): Buffer {
  return encode(0x30, Buffer.concat(parts));
}

/** Encodes tag, length and value. */
function encode(tag: number, value: Buffer): Buffer {
  const { length } = value;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), value]);
}
