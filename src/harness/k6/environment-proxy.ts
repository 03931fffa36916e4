// Chooses the proxy of a script's request from HTTP_PROXY, HTTPS_PROXY and NO_PROXY. The rules are those of k6, which uses Go's
// `http.ProxyFromEnvironment`.

import { BlockList, isIP } from 'node:net';
import { isLoopback, unbracketed } from '../../runtime/loopback.ts';
import { portOf } from '../workloads/http/redirect-scope.ts';
import { findProxyProblem } from '../workloads/http/transport-options.ts';
import { givenNames } from './given-variables.ts';

type Environment = Readonly<Record<string, string | undefined>>;

export type ProxyChoice =
  | { readonly kind: 'direct' }
  | { readonly kind: 'proxy'; readonly variable: string; readonly url: string }
  | { readonly kind: 'unusable'; readonly problem: string };

export function chooseProxy(url: URL, environment: Environment): ProxyChoice {
  // As in k6, the flag -e only fills `__ENV`.
  const given = givenNames(environment);
  const findSet = (name: string): string | undefined =>
    [name, name.toLowerCase()].find((each) => !given.includes(each) && (environment[each] ?? '') !== '');
  const variable = findSet(url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY');
  if (variable === undefined || isLoopback(url.host)) return { kind: 'direct' };
  const exceptions = (environment[findSet('NO_PROXY') ?? ''] ?? '').toLowerCase().split(',');
  if (exceptions.some((each) => isExcepted(url, each.trim()))) return { kind: 'direct' };
  const value = environment[variable] ?? '';
  const proxy = value.includes('://') ? value : `http://${value}`;
  const problem = findProxyProblem(proxy);
  if (problem === undefined) return { kind: 'proxy', variable, url: proxy };
  return { kind: 'unusable', problem: `${variable} ${problem}; correct it, or add ${url.hostname} to NO_PROXY` };
}

/** @param exception an entry of NO_PROXY: '*', a network such as 10.0.0.0/8, or an address or a domain with an optional port */
function isExcepted(url: URL, exception: string): boolean {
  if (exception === '*') return true;
  const host = unbracketed(url.hostname);
  const [, network, bits] = /^(.+)\/(\d+)$/.exec(exception) ?? [];
  if (network !== undefined) return isInNetwork(host, network, Number(bits));
  const [, written = exception, port] = (isIP(exception) === 0 && /^(.*):(\d+)$/.exec(exception)) || [];
  if (written === '' || (port !== undefined && port !== portOf(url))) return false;
  const name = unbracketed(written);
  if (isIP(name) !== 0) return isInNetwork(host, name);
  if (isIP(host) !== 0) return false;
  // '.shop.test' and '*.shop.test' stand for the subdomains, and 'shop.test' for the domain too.
  if (/^\*?\./.test(name)) return host.endsWith(name.replace('*', ''));
  return host === name || host.endsWith(`.${name}`);
}

/** @param bits length of the network's prefix. Default: the whole address */
function isInNetwork(host: string, network: string, bits?: number): boolean {
  const version = isIP(network);
  const maxBits = version === 4 ? 32 : 128;
  if (version === 0 || isIP(host) !== version || (bits ?? maxBits) > maxBits) return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const list = new BlockList();
  list.addSubnet(network, bits ?? maxBits, family);
  return list.check(host, family);
}
