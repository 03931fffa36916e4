// Decides which origins share a user's cookies and headers. All members of a service are one site, as behind a load balancer.

import { servicesOf } from '../addresses.ts';
import type { SharedContext } from '../driver.ts';
import { staysAtOrigin } from './redirect-rules.ts';

export class Sites {
  /** Maps the origin of each member to the origin of the first member in the same service. */
  readonly #sites = new Map<string, string>();

  constructor(system: SharedContext) {
    for (const members of [system.httpEndpoints, ...Object.values(servicesOf(system))]) {
      const origins = members.flatMap((member) => URL.parse(`http://${member}`)?.origin ?? []);
      for (const origin of origins) this.#sites.set(origin, origins[0] as string);
    }
    // A service that redirects to its published address still gets the user's cookies and headers.
    for (const [port, endpoint] of Object.entries(system.movedPorts ?? {}))
      for (const host of ['localhost', '127.0.0.1'])
        this.#sites.set(new URL(`http://${host}:${port}`).origin, this.siteOf(`http://${endpoint}`));
  }

  /** Returns the origin that cookies belong to. */
  siteOf(origin: string): string {
    return this.#sites.get(origin) ?? origin;
  }

  /** Whether a redirect may take the user's headers along: within a site, or from http to https on the same host. */
  readonly isSameSite = (from: URL, to: URL): boolean =>
    staysAtOrigin(from, to) || this.siteOf(to.origin) === this.siteOf(from.origin);
}
