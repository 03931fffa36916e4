// Chooses the server that a flow's requests go to.

import { isLoopback } from '../../../runtime/loopback.ts';
import { asList, asObject, asText, type JsonObject } from './document.ts';

/** Stands for the unknown origin of a relative URL in a file. */
const UNKNOWN = 'http://unknown.invalid';

export interface ApiServer {
  /** Undefined if neither the document nor its URL tells. */
  readonly origin: string | undefined;
  /** The prefix of every path, such as '/api/v1', or ''. */
  readonly basePath: string;
}

/**
 * Prefers the server that the document came from, and then one on this machine, because the first server of a document is often
 * production. A document from this machine is taken to describe the service that served it.
 * @param owner the document, or an operation with servers of its own
 */
export function chooseServer(owner: JsonObject, source: URL | undefined): ApiServer {
  const urls = listServers(owner, source).flatMap((url) => URL.parse(url, source ?? UNKNOWN) ?? []);
  const usable = urls.filter(({ protocol }) => /^https?:$/.test(protocol));
  const isLocal = ({ hostname }: URL) => isLoopback(hostname.replaceAll(/[[\]]/g, ''));
  const url = usable.find(({ host }) => host === source?.host) ?? usable.find(isLocal) ?? usable[0];
  const isSource = source !== undefined && (url === undefined || url.host === source.host || (isLocal(source) && !isLocal(url)));
  const origin = isSource ? source.origin : url?.origin;
  return { origin: origin === UNKNOWN ? undefined : origin, basePath: url?.pathname.replace(/\/+$/, '') ?? '' };
}

/** Whether a URL is on one of the API's servers. A document without servers is taken to mean this machine. */
export function isOwnServer({ host, hostname }: URL, document: JsonObject, source: URL | undefined): boolean {
  const hosts = listServers(document, source).flatMap((url) => URL.parse(url)?.host ?? []);
  return host === source?.host || hosts.includes(host) || (hosts.length === 0 && isLoopback(hostname));
}

function listServers(owner: JsonObject, source: URL | undefined): string[] {
  if ('swagger' in owner) {
    const [host, schemes] = [asText(owner['host']), asList(owner['schemes'])];
    const scheme = schemes.length === 0 ? (source?.protocol ?? 'http:') : schemes[0] === 'https' ? 'https:' : 'http:';
    return [`${host === '' ? '' : `${scheme}//${host}`}/${asText(owner['basePath']).replace(/^\/+/, '')}`];
  }
  return asList(owner['servers'])
    .map(asObject)
    .map(({ url, variables }) =>
      (asText(url) || '/').replaceAll(/\{([^{}]*)\}/g, (_, name: string) => {
        const value = asObject(asObject(variables)[name])['default'];
        return typeof value === 'number' ? String(value) : asText(value);
      }),
    )
    .map((url) => (/^(localhost|[\d.]+):\d/.test(url) ? `http://${url}` : url));
}
