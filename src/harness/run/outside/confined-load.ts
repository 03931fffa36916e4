// The load of a pass that must not reach servers outside the run.

import { isIP } from 'node:net';
import type { TraceDestination } from '../../../telemetry/trace-destination.ts';
import type { Generators } from '../../load/generators/generators.ts';
import { describeConnections, THE_LOAD } from '../../result/parts/outside.ts';
import { type Boundary, isMachine } from '../../systems/outside/boundary.ts';
import type { End } from '../../systems/sockets/socket-tables.ts';
import type { SystemAddresses } from '../../systems/system-kind.ts';
import type { RunScenarioOptions } from '../run-options.ts';

/** Adds the addresses at which the load reaches the system, and the server to which the user has asked it to send spans. */
export function widenForLoad(boundary: Boundary, addresses: SystemAddresses, traces: TraceDestination | undefined): Boundary {
  const { endpoints, httpEndpoints, services = {}, movedPorts = {} } = addresses;
  const all = [...endpoints, ...httpEndpoints, ...Object.values(services).flat(), ...Object.values(movedPorts)];
  const ends = all.flatMap((endpoint) => parseUrl(`http://${endpoint}`));
  // A member in a private network has an address of its own, with all its ports.
  const hosts = ends.map(({ host }) => host).filter((host) => isIP(host) !== 0 && !isMachine(boundary, host));
  const ofTraces = traces !== undefined && 'url' in traces ? parseUrl(traces.url) : [];
  return { ...boundary, subnets: [...boundary.subnets, ...hosts], allowed: [...boundary.allowed, ...ends, ...ofTraces] };
}

/** Runs `setup`. A script may ignore that a request has failed, so a refused connection of the load stops the pass in any case. */
export async function runSetup({ hooks }: Generators, { outsideGuard: guard }: RunScenarioOptions): Promise<void> {
  try {
    await hooks.setUp();
  } catch (error) {
    await guard?.stopIfBlocked('`setup`');
    throw error;
  }
  const refused = guard?.connections.filter(({ from }) => from === THE_LOAD) ?? [];
  if (refused.length === 0) return;
  guard?.stop(`in its \`setup\`, ${describeConnections(refused)}`);
  guard?.signal.throwIfAborted();
}

function parseUrl(text: string): End[] {
  const url = URL.parse(text);
  if (url === null) return [];
  return [{ host: url.hostname.replaceAll(/[[\]]/g, ''), port: Number(url.port || (url.protocol === 'https:' ? 443 : 80)) }];
}
