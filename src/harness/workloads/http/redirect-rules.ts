// The rules of HTTP redirects, as browsers apply them (Fetch standard, "HTTP-redirect fetch").

import { isHarmlessHeader } from '../../../runtime/hidden-values.ts';
import { isSecretName } from '../../../runtime/secret-names.ts';

export const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
export const MAX_REDIRECTS = 20;

/** Error code if there were too many redirects, or one could not be followed. */
export const REDIRECT_FAILED = 'REDIRECT_FAILED';

/** Resolves a Location header against the request's URL. @throws Error if the result is not an http or https URL */
export function resolveLocation(location: string, base: URL): URL {
  // Servers write UTF-8, but headers are read as Latin-1, so each such character stands for one byte.
  const encoded = location.replaceAll(/[\u0080-\u00ff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  const url = URL.parse(encoded, base.href);
  if (url === null || !/^https?:$/.test(url.protocol)) throw new Error('the Location of a redirect is not an http or https URL');
  return url;
}

/** Whether the request after a redirect is a GET without a body. */
export function becomesGet(method: string, status: number): boolean {
  return status === 303 ? method !== 'HEAD' : status <= 302 && method === 'POST';
}

/** Whether a redirect stays at its origin, or only adds TLS to it. */
export function staysAtOrigin(from: URL, to: URL): boolean {
  return to.origin === from.origin || (to.protocol === 'https:' && to.host === from.host);
}

/** Whether a user's header may follow a redirect to another origin. A credential can have any name, so an unknown header may not. */
export function mayLeaveOrigin(name: string): boolean {
  if (isContentHeader(name)) return !isSecretName(name);
  return isHarmlessHeader(name) && name.toLowerCase() !== 'host';
}

/** Whether a header describes the body, and is therefore dropped together with it (RFC 9110, section 15.4). */
export function isContentHeader(name: string): boolean {
  return /^content-/i.test(name);
}
