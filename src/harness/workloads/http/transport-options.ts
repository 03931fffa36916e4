// The options that say how to connect to an HTTP server. The `http` workload and `clients.http` share them.

import { isIP } from 'node:net';
import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { HIDDEN } from '../../../runtime/secrets.ts';
import { text, trueOrFalse } from '../../options/options.ts';
import type { TlsOptions } from '../inputs.ts';
import { requestOptions } from '../request-options.ts';
import { tlsOptions, type ValidTls } from '../tls-options.ts';

export interface HttpTransportOptions {
  /**
   * Maximum connections from each generator to each endpoint. Default: one for each request in flight.
   * @remarks Requests wait for a free one. With HTTP/2, one connection carries up to 100 requests at a time, or fewer
   * if the server sets a lower limit.
   */
  readonly connections?: number;
  /** Uses HTTP/2 instead of HTTP/1.1, with or without TLS. Default false. */
  readonly http2?: boolean;
  /** Certificates for https. */
  readonly tls?: TlsOptions;
  /** Path of a unix socket to connect to, whatever host a URL names. Cannot be combined with `proxy`. */
  readonly socketPath?: string;
  /**
   * IP addresses to use instead of DNS, by 'host:port' or 'host'.
   * @remarks Certificates must still match the host. With `proxy`, this applies only to the proxy's host, because the
   * proxy looks up all others.
   */
  readonly hosts?: Readonly<Record<string, string>>;
  /**
   * URL of an HTTP proxy, with name and password if it needs them.
   * @remarks HTTPS and HTTP/2 use a tunnel.
   */
  readonly proxy?: string;
  /**
   * Origins outside the system to which redirects are followed, such as ['https://login.example.com']. A redirect to any other
   * origin is not followed, so [] keeps the load within the system. Default: all origins.
   * @remarks The request then succeeds, and its `check` is skipped. It fails instead if it expects certain statuses, or if the
   * redirect asks to send a write again.
   */
  readonly redirectOrigins?: readonly string[];
}

/** `HttpTransportOptions` after validation. */
export interface ValidHttpTransport {
  readonly connections?: number | undefined;
  readonly http2?: boolean | undefined;
  readonly tls?: ValidTls | undefined;
  readonly socketPath?: string | undefined;
  readonly hosts?: Readonly<Record<string, string>> | undefined;
  readonly proxy?: string | undefined;
  readonly redirectOrigins?: readonly string[] | undefined;
}

const MUST_BE_ADDRESS = 'must be an IP address';
const MUST_BE_ORIGIN = "must be an origin such as 'https://login.example.com'";
const MUST_BE_PROXY = "must be the URL of an HTTP proxy such as 'http://127.0.0.1:3128'";

// The error message for a URL object must not begin with 'must'. The scenario's validation appends the value to such messages,
// which would show the password.
const proxyText = z.string({
  error: ({ input }) => (input instanceof URL ? 'has to be text: pass the href of the URL object' : MUST_BE_PROXY),
});

const proxy = proxyText.check(({ value, issues }) => {
  const message = findProxyProblem(value);
  // Mask `input`, because the error message quotes it. In a malformed URL, anything before the last '@' may be a password.
  if (message !== undefined) issues.push({ code: 'custom', message, input: value.replace(/^(\w+:\/\/)?.*@/s, `$1${HIDDEN}@`) });
});

/** Returns what is wrong with the URL of a proxy, without quoting it. */
export function findProxyProblem(url: string): string | undefined {
  if (!url.startsWith('http://')) return MUST_BE_PROXY;
  // Refuse these characters before the '@'. These characters end the host part of a URL, so the password would be parsed as a
  // path or query, and not be masked.
  if (/[/?#].*@/s.test(url.slice('http://'.length))) return "must have '/', '?' and '#' percent-encoded in its name and password";
  return URL.canParse(url) ? undefined : 'must be a URL';
}

export const httpTransportOptions = deferred(() => ({
  connections: requestOptions.connections,
  http2: trueOrFalse().default(false),
  tls: tlsOptions.optional(),
  socketPath: text('the path of a unix socket').optional(),
  hosts: z
    .record(
      z.string(),
      z.string(MUST_BE_ADDRESS).refine((address) => isIP(address) !== 0, MUST_BE_ADDRESS),
      'must be an object of IP addresses',
    )
    .check(({ value, issues }) => {
      // A URL never matches a host, so the load would go to the address from DNS.
      for (const key of Object.keys(value).filter((each) => each.includes('/')))
        issues.push({ code: 'custom', input: key, path: [key], message: "has a URL as its key: write 'host' or 'host:port'" });
    })
    .optional(),
  proxy: proxy.optional(),
  redirectOrigins: z
    .array(
      z
        .string(MUST_BE_ORIGIN)
        .refine((origin) => /^https?:\/\/[^/@?#*]+\/?$/.test(origin) && URL.canParse(origin), MUST_BE_ORIGIN),
      'must be a list of origins',
    )
    .optional(),
}));

/** Reports options that exclude each other. @param path names the options in messages, such as 'clients.http' */
export function httpTransportProblems(path: string, { proxy, socketPath }: ValidHttpTransport): string[] {
  return proxy !== undefined && socketPath !== undefined ? [`${path} must not have both proxy and socketPath`] : [];
}
