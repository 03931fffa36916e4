// Generates the options with which a request checks what the recording showed: its status, and where it was redirected.

import { quote } from '../source/scenario-source.ts';
import type { Field } from '../source/literals.ts';
import { type Entry, isRedirect, type Visit } from './recording.ts';
import type { Values } from './values.ts';
import { decoded } from '../../../runtime/hidden-values.ts';
import { withoutIds } from '../../result/routes/identify-route.ts';

export function expectationsOf({ url, chain }: Visit, values: Values): Field[] {
  const last = chain.at(-1) as Entry;
  const { status } = last.response;
  // The recording may end before the last redirect was followed.
  if (isRedirect(last)) return [chain.length > 1 ? ['expectRedirect', 'true'] : ['expect', String(status)]];
  const redirect: Field =
    chain.length > 1 ? ['expectRedirect', quote(patternOf(new URL(last.request.url), url.origin, values))] : ['redirects', '0'];
  // Do not expect a recorded 304. That status depends on the browser's cache. The flow has no cache, so the flow gets a 200.
  return status < 300 || status === 304 ? [redirect] : [['expect', String(status)], redirect];
}

/** Replaces the segments of a path that are ids or secrets. */
export function maskPath(path: string, mask: string, values: Values): string {
  const isMasked = (part: string) => withoutIds(`/${part}`) !== `/${part}` || values.isSecret('', decoded(part));
  return path.replaceAll(/;jsessionid=[^/]*/gi, '').replaceAll(/[^/]+/g, (part) => (isMasked(part) ? mask : part));
}

/** Returns the URL with `*` for all that may differ in the next iteration, or may be secret. */
function patternOf(url: URL, origin: string, values: Values): string {
  const query = url.search.replaceAll(/(?<=^\?|&)[^&]+/g, (pair) => {
    const [name = '', value] = pair.split(/=(.*)/s);
    if (values.isSecret('', decoded(name))) return '*';
    return value !== undefined && (/\d/.test(decoded(value)) || values.isSecret(decoded(name), decoded(value)))
      ? `${name}=*`
      : pair;
  });
  return (url.origin === origin ? '' : url.origin) + maskPath(url.pathname, '*', values) + query;
}
