// Addresses and bytes of an http workload's requests.

import { known } from '../../../runtime/assert.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { ScenarioError } from '../../options/options.ts';
import type { ValidGrpc, ValidHttp } from '../../scenario/valid-scenario.ts';

/** host:port of servers. */
export interface HttpServers {
  /** For workloads that name no service. */
  readonly httpEndpoints: readonly string[];
  /** By service. */
  readonly services?: Readonly<Record<string, readonly string[]>> | undefined;
}

/** host:port of a workload's servers. @param usual for workloads that name no service */
export function serversOf(
  { service }: ValidHttp | ValidGrpc,
  usual: readonly string[],
  services: HttpServers['services'],
): readonly string[] {
  return service === undefined ? usual : known(services?.[service], `the system has the service ${service}`);
}

/**
 * Returns the URLs that a workload's requests go to in turn.
 * @param load names it in messages
 * @throws ScenarioError if there is no endpoint, or an invalid one
 */
export function urlsOf(load: string, workload: ValidHttp, servers: HttpServers): readonly [URL, ...URL[]] {
  const { url } = workload;
  const texts = url.startsWith('/')
    ? serversOf(workload, servers.httpEndpoints, servers.services).map((server) => `http://${server}${url}`)
    : [url];
  const urls = texts.map((text) => {
    const parsed = URL.parse(text);
    if (parsed === null) throw new ScenarioError([`loads.${load}.workload.url: '${shownUrl(text)}' is not a URL`]);
    return parsed;
  });
  const [first, ...others] = urls;
  if (first === undefined)
    throw new ScenarioError([
      `loads.${load}.workload.url ('${shownUrl(url)}') is a path, but the system has no HTTP servers: give a whole URL`,
    ]);
  return [first, ...others];
}

export function bytesOf(body: ValidHttp['body']): Buffer | undefined {
  return typeof body === 'object' ? Buffer.from(body.base64, 'base64') : body === undefined ? undefined : Buffer.from(body);
}

export function inTurn<T>(all: readonly T[]): () => T {
  let at = 0;
  return () => known(all[at++ % all.length], 'at least one to take turns');
}
