// Decides where the requests of a script go. A script names fixed addresses, such as localhost:3000, but a system that the run has
// started listens on others.

import { isIP } from 'node:net';
import { isLoopback, unbracketed } from '../../runtime/loopback.ts';
import { inTurn, servicesOf } from '../workloads/addresses.ts';
import type { SharedContext } from '../workloads/driver.ts';
import { portOf } from '../workloads/http/redirect-scope.ts';
import type { Detour } from '../workloads/http/transport.ts';
import { chooseProxy } from './environment-proxy.ts';
import type { ScriptOptions } from './options.ts';

/** Limit on remembered origins. A script may make a new host name for each request. */
const MAX_ORIGINS = 1_000;

interface Reporter {
  note(text: string): void;
  refuse(problem: string): Error;
}

export interface ScriptRoute {
  /** The origin to connect to. */
  readonly origin: string;
  readonly detour: Detour | undefined;
}

export class ScriptAddresses {
  readonly #services: Readonly<Record<string, string>>;
  readonly #hosts: Readonly<Record<string, string>>;
  readonly #prefersFirstAddress: boolean;
  readonly #routes = new Map<string, () => ScriptRoute>();
  /** The address on this machine that goes to the default service, because no service is known to have its port. */
  #guessed: string | undefined;

  /** @param services the service for each 'host:port' or 'host' of the script, as the scenario has named them */
  constructor(services: Readonly<Record<string, string>>, { hosts, dns }: Pick<ScriptOptions, 'hosts' | 'dns'>) {
    this.#services = services;
    this.#hosts = hosts;
    this.#prefersFirstAddress = dns.select === 'first';
  }

  /** Returns where to connect. The members of a service take turns. As in k6, gRPC uses no proxy. */
  route(url: URL, system: SharedContext, reporter: Reporter, protocol: 'http' | 'grpc' = 'http'): ScriptRoute {
    const key = protocol === 'http' ? url.origin : `${protocol} ${url.origin}`;
    let route = this.#routes.get(key);
    if (route === undefined) {
      route = inTurn(this.#listRoutes(url, system, reporter, protocol));
      if (this.#routes.size < MAX_ORIGINS) this.#routes.set(key, route);
    }
    return route();
  }

  #listRoutes(url: URL, system: SharedContext, reporter: Reporter, protocol: 'http' | 'grpc'): ScriptRoute[] {
    const members = this.#membersFor(url, system, reporter);
    if (members !== undefined) {
      // A member must show a certificate for the name in the script.
      const isNamed = url.protocol === 'https:' && isIP(unbracketed(url.hostname)) === 0;
      const detour = isNamed ? { id: `name ${url.hostname}`, serverName: url.hostname } : undefined;
      return members.map((member) => ({ origin: `${url.protocol}//${member}`, detour }));
    }
    if (url.protocol === 'https:') reporter.note("the script's requests over TLS use HTTP/1.1, where k6 prefers HTTP/2");
    const proxy = protocol === 'http' ? findProxy(url, system, reporter) : undefined;
    // The proxy looks the host up, so the option `hosts` does not apply.
    if (proxy !== undefined) return [{ origin: url.origin, detour: { id: 'proxy', proxy } }];
    const detour = this.#prefersFirstAddress ? { id: 'first address', prefersFirstAddress: true } : undefined;
    return [{ origin: this.#outsideOrigin(url, reporter), detour }];
  }

  #membersFor(url: URL, system: SharedContext, reporter: Reporter): readonly string[] | undefined {
    const services = servicesOf(system);
    const all = Object.values(services).flat();
    if (all.length === 0) return undefined;
    const port = portOf(url);
    const address = `${url.hostname}:${port}`;
    const isLocal = isLoopback(address) || ['0.0.0.0', 'host.docker.internal'].includes(url.hostname);
    const named = this.#services[address] ?? this.#services[url.hostname];
    if (
      named === undefined &&
      (all.includes(address) || (isLocal && all.some((member) => isLoopback(member) && member.endsWith(`:${port}`))))
    )
      return undefined;
    const service =
      named ?? (Object.hasOwn(services, url.hostname) ? url.hostname : isLocal ? system.publishedPorts?.[port] : undefined);
    if (service === undefined && !isLocal) {
      reporter.note(
        `the script's requests to ${url.host} do not go to the scenario's system; to send them there, map that host in the option addresses of k6Script`,
      );
      return undefined;
    }
    if (service === undefined && (this.#guessed ??= port) !== port)
      throw reporter.refuse(
        `the script sends requests to the ports ${this.#guessed} and ${port} of this machine; name the service of each, as in k6Script(path, { addresses: { '${address}': 'api' } })`,
      );
    const [owner, sidePort] = named === undefined ? (service?.split(':') ?? []) : [];
    if (sidePort !== undefined)
      throw reporter.refuse(
        `the script's requests to ${address} are for the port ${sidePort} of ${owner}, but a run loads only one port of a service; choose it with --service ${owner} --port ${sidePort}, or with the service's option port`,
      );
    const members = service === undefined ? system.httpEndpoints : (services[service] ?? []);
    const name = service ?? Object.keys(services).find((each) => services[each]?.includes(members[0] ?? ''));
    if (members.length === 0)
      throw reporter.refuse(
        `the script's requests to ${address} match no service that has a port; the services are ${Object.keys(services).join(', ')}. Map the address to a service with a port, as in k6Script(path, { addresses: { '${address}': 'SERVICE' } })`,
      );
    if (named === undefined) reporter.note(`the script's requests to ${address} go to ${name ?? 'the system'}`);
    return members;
  }

  /** Applies the option `hosts`. */
  #outsideOrigin(url: URL, reporter: Reporter): string {
    const port = portOf(url);
    const wildcard = Object.keys(this.#hosts).find(
      (key) => key.startsWith('*') && [url.hostname, `${url.hostname}:${port}`].some((each) => each.endsWith(key.slice(1))),
    );
    const target = this.#hosts[`${url.hostname}:${port}`] ?? this.#hosts[url.hostname] ?? this.#hosts[wildcard ?? ''];
    if (target === undefined) return url.origin;
    if (url.protocol === 'http:')
      return `http://${isIP(target) === 0 ? target : `${isIP(target) === 6 ? `[${target}]` : target}:${port}`}`;
    // The transport connects to the address itself, so that the certificate is still checked against the name.
    if (isIP(target) !== 0 && wildcard === undefined) return url.origin;
    throw reporter.refuse(`for https://${url.host}, options.hosts must name the host itself, and an IP address without a port`);
  }
}

/** Returns the proxy that the environment names for a URL. The scenario's own `proxy` or `socketPath` takes precedence. */
function findProxy(url: URL, { clients }: SharedContext, reporter: Reporter): string | undefined {
  if ((clients?.http?.proxy ?? clients?.http?.socketPath) !== undefined) return undefined;
  const choice = chooseProxy(url, process.env);
  if (choice.kind === 'direct') return undefined;
  if (choice.kind === 'unusable') throw reporter.refuse(choice.problem);
  reporter.note(`the script's requests go through the proxy of ${choice.variable}, unless NO_PROXY names their host`);
  return choice.url;
}
