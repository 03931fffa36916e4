// The module `k6/crypto`.

import { createHash, createHmac, type Hash, randomBytes } from 'node:crypto';
import type { Exports } from '../loading/instances.ts';
import type { ScriptUser } from '../user.ts';
import { toArrayBuffer, toBuffer } from './bytes.ts';
import { toBase64 } from './encoding.ts';

const ALGORITHMS = ['md5', 'sha1', 'sha256', 'sha384', 'sha512', 'sha512_224', 'sha512_256', 'ripemd160'];

const ENCODINGS: Readonly<Record<string, (digest: Buffer) => unknown>> = {
  hex: (digest) => digest.toString('hex'),
  base64: (digest) => toBase64(digest, 'std'),
  base64url: (digest) => toBase64(digest, 'url'),
  base64rawurl: (digest) => toBase64(digest, 'rawurl'),
  binary: toArrayBuffer,
};

class Hasher {
  readonly #begin: () => Pick<Hash, 'digest'> & { update(bytes: Buffer): unknown };
  /** The input is kept, because a script may go on after `digest`, and an HMAC of Node cannot. */
  readonly #input: Buffer[] = [];

  constructor(user: ScriptUser, algorithm: unknown, secret?: Buffer) {
    if (typeof algorithm !== 'string' || !ALGORITHMS.includes(algorithm))
      throw user.refuse(`the hash '${String(algorithm)}' is not available; choose one of ${ALGORITHMS.join(', ')}`);
    const name = algorithm.replace('_', '-');
    this.#begin = () => (secret === undefined ? createHash(name) : createHmac(name, secret));
  }

  update(input: unknown): void {
    this.#input.push(Buffer.from(toBuffer(input, 'the input of a hash')));
  }

  digest(encoding: string): unknown {
    const encode = Object.hasOwn(ENCODINGS, encoding) ? ENCODINGS[encoding] : undefined;
    if (encode === undefined) throw new TypeError(`the encoding of a hash must be one of ${Object.keys(ENCODINGS).join(', ')}`);
    const hash = this.#begin();
    for (const bytes of this.#input) hash.update(bytes);
    return encode(hash.digest());
  }
}

export function crypto(user: ScriptUser): Exports {
  const createHMAC = (algorithm: unknown, secret: unknown): Hasher =>
    new Hasher(user, algorithm, toBuffer(secret, 'the secret of an HMAC'));
  const digest = (hasher: Hasher, input: unknown, encoding: string): unknown => (hasher.update(input), hasher.digest(encoding));
  const hashes = [...ALGORITHMS, 'md4'].map(
    (name) => [name, (input: unknown, encoding: string) => digest(new Hasher(user, name), input, encoding)] as const,
  );
  return {
    ...Object.fromEntries(hashes),
    createHash: (algorithm: unknown) => new Hasher(user, algorithm),
    createHMAC,
    hmac: (algorithm: unknown, secret: unknown, input: unknown, encoding: string) =>
      digest(createHMAC(algorithm, secret), input, encoding),
    hexEncode: (input: unknown) => toBuffer(input, 'the input of hexEncode').toString('hex'),
    randomBytes: (size: number) => toArrayBuffer(randomBytes(size)),
  };
}
