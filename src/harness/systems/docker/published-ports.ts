// Lists the published ports of containers, and the addresses at which members and the load can reach those ports.

import { networkInterfaces } from 'node:os';
import type { ContainerRuntimeClient } from 'testcontainers';
import type { PublishedPort } from '../sockets/bypasses.ts';
import { enginePlace } from './engine-place.ts';

type Bindings = Readonly<Record<string, readonly { readonly HostPort: string }[] | null>>;

/** A published port, without the addresses at which it is reached. */
export type MemberPort = Omit<PublishedPort, 'hosts'>;

/** The addresses of host.docker.internal in Docker Desktop. */
export const DESKTOP_HOSTS = ['192.168.65.2', '192.168.65.254'];

/** @param bindings `NetworkSettings.Ports` of the member's container */
export function publishedPortsOf(member: string, bindings: Bindings = {}): MemberPort[] {
  return Object.entries(bindings).flatMap(([inside, outside]) =>
    [...new Set(outside?.map(({ HostPort: port }) => Number(port)))].map((port) => ({
      to: member,
      protocol: inside.endsWith('/udp') ? 'UDP' : 'TCP',
      port,
    })),
  );
}

/** Returns the addresses of the engine's machine, as containers and as this process see it. The gateways of the members' own networks are not included. */
export async function engineAddresses(engine: ContainerRuntimeClient): Promise<{ ofMembers: string[]; ofLoad: string[] }> {
  const { kind, host } = await enginePlace(engine);
  const bridge = await engine.container.dockerode
    .getNetwork('bridge')
    .inspect()
    .catch(() => undefined);
  // An engine that has just made its default network lists no gateway. The gateway then has the subnet's first address.
  const gateways = (bridge?.IPAM?.Config ?? []).map(
    ({ Gateway: gateway, Subnet: subnet = '' }) => gateway ?? subnet.replace(/0\/\d+$/, '1'),
  );
  const own = kind === 'here' || kind === 'forwarded' ? Object.values(networkInterfaces()).flatMap((each) => each ?? []) : [];
  const remote = kind === 'around' || kind === 'remote' ? [host.replaceAll(/[[\]]/g, '')] : [];
  const outside = own.filter(({ internal }) => !internal).map(({ address }) => address);
  return {
    ofMembers: [...gateways, ...DESKTOP_HOSTS, ...outside, ...remote],
    ofLoad: [...own.map(({ address }) => address), ...remote],
  };
}
