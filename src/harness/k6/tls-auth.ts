// The option `tlsAuth`, which has the client certificates of a script.

import { z } from 'zod';
import { ScenarioError } from '../options/options.ts';
import { type PemTexts, tlsOptionsAt } from '../workloads/tls.ts';

export interface ClientCertificate {
  readonly cert: string;
  readonly key: string;
  readonly password?: string | null | undefined;
  /** Names of hosts, which may begin with '*'. Default: all hosts. */
  readonly domains?: readonly string[] | null | undefined;
}

const pem = z.string("must be PEM text, such as open('client.pem')");

export const tlsAuthOption: z.ZodType<ClientCertificate[]> = z
  .array(
    z
      .object({ cert: pem, key: pem, password: z.string().nullish(), domains: z.array(z.string()).nullish() })
      .check(({ value, issues }) => {
        try {
          tlsOptionsAt('must have a certificate and its key, as PEM text', { insecure: false }, toPemTexts(value));
        } catch (error) {
          if (!(error instanceof ScenarioError)) throw error;
          issues.push({ code: 'custom', input: undefined, message: error.problems.join().replace('passphrase', 'password') });
        }
      }),
    'must be a list such as [{ cert, key }]',
  )
  .default([]);

export function toPemTexts({ cert, key, password }: Partial<ClientCertificate>): PemTexts {
  return { cert, key, passphrase: password || undefined };
}

export function findCertificate(
  all: readonly ClientCertificate[],
  hostname: string,
  reporter: { note(text: string): void },
): PemTexts | undefined {
  const matches = (domain: string): boolean => {
    const name = domain.toLowerCase().replaceAll(/^\w+:\/\/|(:\d+)?(\/.*)?$/g, '');
    return name.startsWith('*') ? hostname.endsWith(name.slice(1)) : name === hostname;
  };
  const found = all.find(({ domains }) => domains?.some(matches)) ?? all.find(({ domains }) => !domains?.length);
  if (found === undefined && all.length > 0)
    reporter.note(
      `${hostname} gets no client certificate, because no domains of options.tlsAuth name it; add it to domains if it needs one`,
    );
  return found && toPemTexts(found);
}
