// Finds the service that gets a request, by the request's address.

import type { RunningSystem } from '../../../systems/running-system.ts';
import type { SystemAddresses } from '../../../systems/system-kind.ts';

const LOOPBACK = /^(localhost|\[::1\]|0\.0\.0\.0):/;

/** Returns a function that gives the member at a URL or host:port, or undefined if the address is not known to be one member's. */
export function indexEntryMembers(
  { members }: Pick<RunningSystem, 'members'>,
  { movedPorts = {} }: Pick<SystemAddresses, 'movedPorts'>,
): (url: string) => string | undefined {
  const normalise = (address: string): string => address.replace(LOOPBACK, '127.0.0.1:');
  const owners = Map.groupBy(
    members.flatMap(({ id, endpoint, httpEndpoint, directEndpoint, directHttpEndpoint, furtherEndpoints = {} }) =>
      [...new Set([endpoint, httpEndpoint, directEndpoint, directHttpEndpoint, ...Object.values(furtherEndpoints)])].map(
        (address) => ({ id, address }),
      ),
    ),
    ({ address }) => normalise(address),
  );
  return (url) => {
    const parsed = URL.parse(url.includes('://') ? url : `http://${url}`);
    if (parsed === null) return undefined;
    const port = parsed.port || (['https:', 'wss:'].includes(parsed.protocol) ? '443' : '80');
    const address = normalise(`${parsed.hostname}:${port}`);
    const moved = address.startsWith('127.0.0.1:') ? movedPorts[port] : undefined;
    const [owner, ...others] = owners.get(moved === undefined ? address : normalise(moved)) ?? [];
    return others.length === 0 ? owner?.id : undefined;
  };
}
