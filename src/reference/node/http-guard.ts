// Keeps web pages out. A malicious page can make a developer's browser send requests to
// localhost, and can give its own host name the address of localhost (DNS rebinding).

import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';

export interface Refusal {
  readonly status: 403 | 415;
  readonly message: string;
}

/**
 * Returns why a request is refused, or undefined.
 * @param ownHosts names under which clients know the node, without port
 */
export function refusalOf({ headers, method }: IncomingMessage, ownHosts: ReadonlySet<string>): Refusal | undefined {
  if (!isOwn(hostnameOf(headers.host ?? ''), ownHosts))
    return {
      status: 403,
      message: `'${headers.host ?? ''}' is not a name of this node; its names are ${[...ownHosts].join(', ')}`,
    };
  const { origin } = headers;
  if (origin !== undefined && (!URL.canParse(origin) || new URL(origin).host !== headers.host))
    return { status: 403, message: `cross-origin requests from ${origin} are not allowed` };
  // Cross-origin JSON needs a CORS preflight, which this node never grants.
  if (method === 'POST' && !/^application\/json\b/i.test(headers['content-type'] ?? ''))
    return {
      status: 415,
      message: `the body must be sent as application/json, not ${headers['content-type'] ?? 'without a type'}`,
    };
  return undefined;
}

/** The name or address in host:port; '' when there is none. */
export function hostnameOf(address: string): string {
  const url = `http://${address}`;
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : '';
}

/** An address cannot be rebound, and neither can a name without a dot: nobody can register one. */
function isOwn(host: string, ownHosts: ReadonlySet<string>): boolean {
  return host !== '' && (isIP(host) !== 0 || !host.includes('.') || ownHosts.has(host));
}
