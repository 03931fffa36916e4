// The global `crypto` of a script. It is Node's, except that `importKey` accepts the usages of a whole key pair, as k6 does.

import type { webcrypto } from 'node:crypto';

const OF_PUBLIC_KEYS: ReadonlySet<string> = new Set(['verify', 'encrypt', 'wrapKey']);
const OF_PRIVATE_KEYS: ReadonlySet<string> = new Set(['sign', 'decrypt', 'unwrapKey', 'deriveKey', 'deriveBits']);

/** Returns the usages that suit one half of a pair. Node still refuses a private key without any, and an unknown usage. */
function narrowUsages(format: string, data: unknown, algorithm: unknown, usages: readonly string[]): readonly string[] {
  const name = String(typeof algorithm === 'string' ? algorithm : (algorithm as { name?: unknown } | null)?.name);
  if (!/^(EC|RSA)/i.test(name) || !Array.isArray(usages)) return usages;
  const isPrivate = format === 'pkcs8' || (format === 'jwk' && (data as { d?: unknown } | null)?.d !== undefined);
  return usages.filter((usage: string) => !(isPrivate ? OF_PUBLIC_KEYS : OF_PRIVATE_KEYS).has(usage));
}

function importKey(format: string, data: unknown, algorithm: unknown, extractable: boolean, usages: string[]): unknown {
  const narrowed = narrowUsages(format, data, algorithm, usages);
  return Reflect.apply(Reflect.get(crypto.subtle, 'importKey'), crypto.subtle, [format, data, algorithm, extractable, narrowed]);
}

/** Node's methods check their `this`, so each is bound to the original object. */
function replaceMembers<Original extends object>(original: () => Original, members: Readonly<Record<string, unknown>>): Original {
  return new Proxy({} as Original, {
    has: (_, name) => name in original(),
    get(_, name) {
      if (typeof name === 'string' && Object.hasOwn(members, name)) return members[name];
      const member: unknown = Reflect.get(original(), name);
      return typeof member === 'function' ? (member.bind(original()) as unknown) : member;
    },
  });
}

/** Node loads its Web Crypto only at the first use. */
export const scriptCrypto: webcrypto.Crypto = replaceMembers(() => crypto, {
  subtle: replaceMembers(() => crypto.subtle, { importKey }),
});
