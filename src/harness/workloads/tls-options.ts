import { z } from 'zod';
import { deferred } from '../../runtime/deferred.ts';
import { options, text, trueOrFalse } from '../options/options.ts';

const pemFile = text('the path of a PEM file').optional();

export const tlsOptions = deferred(() =>
  options(
    {
      ca: pemFile,
      cert: pemFile,
      key: pemFile,
      pfx: text('the path of a PFX file').optional(),
      // Validation quotes the value in messages that begin with 'must'.
      passphrase: z.string('has to be text').optional(),
      insecure: trueOrFalse().default(false),
      serverName: text('a name').optional(),
    },
    "an object such as { ca: 'ca.pem' }",
  ),
);

/**
 * TLS options after validation. They have paths, not contents, because results include the scenario, and must not contain private
 * keys.
 */
export interface ValidTls {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly pfx?: string | undefined;
  readonly passphrase?: string | undefined;
  readonly insecure: boolean;
  readonly serverName?: string | undefined;
}

/** Returns the TLS options with each file path replaced by the result of `place`, for a generator on another machine. */
export function tlsAt(tls: ValidTls | undefined, place: (path: string) => string): ValidTls | undefined {
  const { ca, cert, key, pfx } = tls ?? {};
  return (
    tls && {
      ...tls,
      ...(ca && { ca: place(ca) }),
      ...(cert && { cert: place(cert) }),
      ...(key && { key: place(key) }),
      ...(pfx && { pfx: place(pfx) }),
    }
  );
}

export function pemFiles(tls: ValidTls | undefined): string[] {
  return [tls?.ca, tls?.cert, tls?.key, tls?.pfx].filter((path) => path !== undefined);
}
