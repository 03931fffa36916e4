// Judges where the redirects of a flow's request have ended.

import { shownUrl } from '../../../runtime/hidden-values.ts';
import { onlyReads } from '../http/options.ts';

export const UNEXPECTED_REDIRECT = 'UNEXPECTED_REDIRECT';

/**
 * Whether a redirect is ordinary without `expectRedirect`: it only corrects the scheme, 'www.' or a trailing slash, or it shows
 * the result of a write.
 */
export function isOrdinaryRedirect(method: string, first: URL, last: URL): boolean {
  if (
    first.pathname.replace(/\/$/, '') === last.pathname.replace(/\/$/, '') &&
    first.hostname.replace(/^www\./, '') === last.hostname.replace(/^www\./, '')
  )
    return true;
  return !onlyReads(method);
}

/** Returns a URL in the form that patterns have: without Java's session id, and without its origin if that is `origin`. */
function placeOf(url: URL, origin: string): string {
  return (url.origin === origin ? '' : url.origin) + url.pathname.replaceAll(/;jsessionid=[^/]*/gi, '') + url.search;
}

/**
 * Returns the problem if the redirects did not end as expected.
 * @param last where the last redirect led; undefined if there was no redirect
 * @param ownOrigin the origin at which a pattern without an origin may match
 */
export function findRedirectProblem(expected: string | true, last: URL | undefined, ownOrigin: string): string | undefined {
  const wanted = expected === true ? 'a redirect' : `a redirect to ${expected}`;
  if (last === undefined) return `expected ${wanted}, but the server did not redirect`;
  if (expected === true) return undefined;
  const place = placeOf(last, expected.startsWith('/') ? ownOrigin : '');
  const source = expected
    .split(/(?=\?)/)
    .map((part, at) => part.replaceAll(/[\\^$.+?()[\]{}|]/g, '\\$&').replaceAll(/\*+/g, at === 0 ? '[^/?]*' : '[^&]*'))
    .join('');
  return new RegExp(`^${source}$`).test(place) ? undefined : `expected ${wanted}, but it led to ${shownUrl(place)}`;
}
