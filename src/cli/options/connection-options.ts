// Connection flags of `windtunnel http` and `windtunnel grpc`, named as in curl where possible.

import type { TlsOptions } from '../../harness/scenario/scenario.ts';
import { flag, type Invocation, text, wholeNumber, grouped } from '../command.ts';

export const CONNECTION_OPTIONS = grouped('Connection', {
  connections: {
    placeholder: 'N',
    description: 'maximum number of connections; requests wait for one',
    defaultText: 'as many as it takes',
  },
  insecure: { short: 'k', description: 'accept any server certificate' },
  cacert: {
    placeholder: 'FILE',
    description: 'trust the authorities in this PEM file instead of the usual ones',
  },
  cert: { placeholder: 'FILE', description: "the client's certificate: PEM with --key, or a .pfx or .p12 file" },
  key: { placeholder: 'FILE', description: 'private key of --cert, PEM' },
  pass: { placeholder: 'PHRASE', description: 'passphrase of --key, or of a .pfx or .p12 file' },
});

/** @throws UsageError */
export function connectionsOf(invocation: Invocation<typeof CONNECTION_OPTIONS>): number | undefined {
  return wholeNumber(invocation, 'connections', 1, 10_000);
}

/** Reads the TLS flags. Returns undefined if none is given. */
export function tlsOf(invocation: Invocation<typeof CONNECTION_OPTIONS>): TlsOptions | undefined {
  const [ca, cert, key, passphrase] = (['cacert', 'cert', 'key', 'pass'] as const).map((name) => text(invocation, name));
  const tls: TlsOptions = {
    ...(ca !== undefined && { ca }),
    ...(cert !== undefined && (/\.(pfx|p12)$/i.test(cert) ? { pfx: cert } : { cert })),
    ...(key !== undefined && { key }),
    ...(passphrase !== undefined && { passphrase }),
    ...(flag(invocation, 'insecure') && { insecure: true }),
  };
  return Object.keys(tls).length === 0 ? undefined : tls;
}
