// Finds the URLs to which an http workload sends its requests.

import { shownUrl } from '../../../runtime/hidden-values.ts';
import { ScenarioError } from '../../options/options.ts';
import { serversOf } from '../addresses.ts';
import type { DriverContext } from '../driver.ts';
import type { ValidHttp } from './options.ts';

/**
 * Returns the URLs that a workload's requests go to in turn.
 * @throws ScenarioError if there is no endpoint, or an invalid one
 */
export function urlsOf(workload: ValidHttp, { load, httpEndpoints, services }: DriverContext): readonly [URL, ...URL[]] {
  const { url } = workload;
  const texts = url.startsWith('/')
    ? serversOf(workload, httpEndpoints, services).map((server) => `http://${server}${url}`)
    : [url];
  const urls = texts.map((text) => {
    const parsed = URL.parse(text);
    if (parsed === null)
      throw new ScenarioError([
        `loads.${load}.workload.url: '${shownUrl(text)}' is not a URL. Write a path such as '/items', or a URL such as 'http://localhost:3000/items'`,
      ]);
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
