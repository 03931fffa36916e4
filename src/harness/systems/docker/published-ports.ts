// Lists the published ports of containers, and the addresses at which members and the load can reach those ports.

import { networkInterfaces } from 'node:os';
import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../runtime/clock.ts';
import { poll } from '../../../runtime/wait.ts';
import { LaunchError } from '../running-system.ts';
import type { PublishedPort } from '../sockets/bypasses.ts';
import { CHECK_ENGINE } from '../remedies.ts';
import { enginePlace } from './engine-place.ts';

type Bindings = Readonly<Record<string, readonly { readonly HostPort: string }[] | null>>;

/** A published port, without the addresses at which it is reached. */
export type MemberPort = Omit<PublishedPort, 'hosts'>;

/** The addresses of host.docker.internal in Docker Desktop. */
export const DESKTOP_HOSTS = ['192.168.65.2', '192.168.65.254'];

/** The address from which Docker Desktop forwards published ports. */
const DESKTOP_GATEWAY = '192.168.65.1';

const PUBLISHED_WITHIN = { intervalMs: 50, timeoutMs: 10_000 };

/**
 * Resolves with the outside number of each TCP port, in their order. Docker Desktop reports them only some time after the
 * container's start (moby issue 42860).
 * @param inspect returns `NetworkSettings.Ports` of a running container
 * @throws LaunchError
 */
export async function awaitPublishedPorts(
  ports: readonly number[],
  inspect: () => Promise<Bindings>,
  clock: Clock,
): Promise<string[]> {
  const published = await poll(clock, PUBLISHED_WITHIN, async () => {
    const bindings = ports.length === 0 ? {} : await inspect();
    const found = ports.flatMap((port) => bindings[`${port}/tcp`]?.[0]?.HostPort || []);
    return found.length === ports.length && found;
  });
  if (published === undefined)
    throw new LaunchError(
      `the Docker engine did not publish the ports of one of Windtunnel's own containers (${ports.join(', ')}). ${CHECK_ENGINE}`,
    );
  return published;
}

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
export async function engineAddresses(
  engine: ContainerRuntimeClient,
): Promise<{ ofMembers: string[]; ofLoad: string[]; gateways: string[] }> {
  const { kind, host } = await enginePlace(engine);
  const bridge = await engine.container.dockerode
    .getNetwork('bridge')
    .inspect()
    .catch(() => undefined);
  const gateways = (bridge?.IPAM?.Config ?? []).map(gatewayOf);
  const own = kind === 'here' || kind === 'forwarded' ? Object.values(networkInterfaces()).flatMap((each) => each ?? []) : [];
  const remote = kind === 'around' || kind === 'remote' ? [host.replaceAll(/[[\]]/g, '')] : [];
  const outside = own.filter(({ internal }) => !internal).map(({ address }) => address);
  return {
    gateways: [...gateways, ...DESKTOP_HOSTS],
    ofMembers: [...gateways, ...DESKTOP_HOSTS, ...outside, ...remote],
    ofLoad: [...own.map(({ address }) => address), ...remote],
  };
}

/**
 * Returns the addresses from which a container may see a connection of this machine to a mapped port, besides its gateways. The
 * engine replaces the sender's address only for connections to its loopback.
 */
export async function clientAddresses(engine: ContainerRuntimeClient): Promise<string[]> {
  const own = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  const outside = own.filter(({ internal }) => !internal).map(({ address }) => address);
  // `networkInterfaces` omits the default bridge while it has no containers.
  const { gateways } = await engineAddresses(engine);
  return [...outside, ...gateways, DESKTOP_GATEWAY];
}

/** An engine that has just made a network may list no gateway. The gateway then has the subnet's first address. */
export function gatewayOf({
  Gateway: gateway,
  Subnet: subnet = '',
}: {
  Gateway?: string | undefined;
  Subnet?: string | undefined;
}): string {
  return gateway?.replace(/\/.*/, '') || subnet.replace(/(\d*)\/\d+$/, (_, last: string) => String(Number(last) + 1));
}
