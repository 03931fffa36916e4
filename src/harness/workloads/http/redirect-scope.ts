// Applies the option `redirectOrigins`, which keeps redirects within the system under test.

import { isThisMachine } from '../../../runtime/this-machine.ts';
import { servicesOf } from '../addresses.ts';
import type { SharedContext } from '../driver.ts';

/** Whether a request that was first sent to `first` may be redirected to `to`. */
export type RedirectScope = (first: URL, to: URL) => boolean;

export function createRedirectScope(system: SharedContext, redirectOrigins: readonly string[] | undefined): RedirectScope {
  if (redirectOrigins === undefined) return () => true;
  const members = new Set([system.httpEndpoints, ...Object.values(servicesOf(system))].flat());
  const origins = new Set(redirectOrigins.map((origin) => new URL(origin).origin));
  const published = { ...system.publishedPorts, ...system.movedPorts };
  return (first, to) => {
    const port = portOf(to);
    if (to.host === first.host || origins.has(to.origin) || members.has(`${to.hostname}:${port}`)) return true;
    return (port in published || (port === portOf(first) && isThisMachine(first.hostname))) && isThisMachine(to.hostname);
  };
}

export function portOf({ port, protocol }: URL): string {
  return port === '' ? (protocol === 'https:' ? '443' : '80') : port;
}
