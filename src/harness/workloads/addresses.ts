// Chooses among the members of a system. Addresses are host:port.

import { known } from '../../runtime/assert.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { ConfigurationError } from '../../runtime/exit-code.ts';
import type { SharedContext } from './driver.ts';

/**
 * Returns a workload's servers.
 * @param usual the servers to use if the workload names no service
 */
export function serversOf(
  { service }: { readonly service?: string | undefined },
  usual: readonly string[],
  services: SharedContext['services'],
): readonly string[] {
  const servers = service === undefined ? usual : known(services?.[service], `the system has the service ${service}`);
  // Check only here that the service has a server. The scenario's validation cannot, because the ports of a container image are
  // known only after its launch.
  if (servers.length === 0 && services !== undefined)
    throw new ConfigurationError(`requests go to ${service ?? 'a service'}, but no port is known for it: give it a \`port\``);
  return servers;
}

/** Returns the members by service, for users' functions. A system without services gets a single service, named 'system'. */
export function servicesOf({ services, httpEndpoints, endpoints }: SharedContext): Readonly<Record<string, readonly string[]>> {
  return services ?? { system: httpEndpoints.length > 0 ? httpEndpoints : endpoints };
}

/** Returns a function that gives the addresses of a service's members, round-robin. Default service: the last one. */
export function addressBook(services: Readonly<Record<string, readonly string[]>>): (service?: string) => string {
  const names = Object.keys(services);
  const next = new Map(names.map((name) => [name, inTurn(services[name] ?? [])]));
  return (service = names.at(-1) ?? '') => {
    const take = next.get(service);
    if (take !== undefined) return take();
    const there = names.length === 0 ? 'the system has none' : `there are ${names.join(', ')}`;
    throw Object.assign(new Error(`no service is called '${service}'; ${there}${didYouMean(service, names)}`), {
      maybeApplied: false,
    });
  };
}

export function inTurn<T>(all: readonly T[]): () => T {
  let at = 0;
  return () => known(all[at++ % all.length], 'at least one to take turns');
}
