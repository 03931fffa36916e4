// Says what to use instead of the parts of k6 that Windtunnel lacks.

const IN_A_FLOW = 'a flow of a scenario';

export const MISSING_OF_RESPONSE: ReadonlyMap<string, string> = new Map([
  ...['remote_ip', 'remote_port'].map(
    (name) => [name, `response.${name} is not available; response.url has the host and the port`] as const,
  ),
  ...['ocsp', 'tls_version', 'tls_cipher_suite'].map(
    (name) => [name, `response.${name} is not available; remove the check, or test the certificate with a TLS scanner`] as const,
  ),
]);

export function missingAuthentication(method: unknown): string | undefined {
  return method === 'digest' || method === 'ntlm'
    ? `auth: '${method}' is not available; use Basic authentication, or set the header Authorization`
    : undefined;
}

/** Advice for modules, by a pattern of their specifier. The first that matches applies. */
export const MISSING_MODULES: readonly (readonly [RegExp, string])[] = [
  [
    /^k6\/(experimental\/)?browser$/,
    'Windtunnel drives no browser; record the requests of the page, and use npx --no-install windtunnel init --har FILE',
  ],
  [/^k6\/experimental\/(fs|csv|streams)$/, 'read the file with open() in a SharedArray, and parse CSV with papaparse'],
  [/^k6\/secrets$/, 'read the value from __ENV, and set it with -e or --env-file'],
  [/^k6\/experimental\/webcrypto$/, 'use the global variable crypto'],
  [/^k6\/(x|experimental)\//, `extensions of k6 cannot be loaded; ${IN_A_FLOW} can import any npm package`],
  [/^https?:/, 'Windtunnel downloads nothing; save the file beside the script, and import it by its path'],
];
