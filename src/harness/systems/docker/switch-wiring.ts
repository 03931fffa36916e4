// Asks the Docker engine for the process IDs and IP addresses of the members' containers.

import type { ContainerRuntimeClient } from 'testcontainers';
import {
  type ExposedPort,
  type MappedTraffic,
  type RunningContainer,
  subnetOf,
  type Wiring,
} from '../network/switch-protocol.ts';
import { type MemberPort, publishedPortsOf } from './published-ports.ts';

/** The fields of `docker inspect` that the harness reads. */
export interface ContainerFacts {
  readonly State: { readonly Running: boolean; readonly Pid: number };
  readonly HostConfig: { readonly NetworkMode?: string | undefined };
  readonly NetworkSettings: { readonly Networks?: Readonly<Record<string, Attachment>> | undefined };
}

interface Attachment {
  readonly IPAddress: string;
  readonly IPPrefixLen: number;
  readonly Gateway: string;
  readonly GlobalIPv6Address?: string;
}

interface NetworkFacts {
  readonly IPAM?: { readonly Config?: readonly { readonly Gateway?: string }[] | null };
  readonly Containers?: Readonly<Record<string, { readonly IPv4Address: string }>> | null;
}

export interface FoundWiring extends Wiring {
  /** The members whose packets no fault can act on, each with the reason. */
  readonly beyond: ReadonlyMap<string, string>;
  /** Names of the members' networks. */
  readonly networks: readonly string[];
  /** The ports that the members publish, and the gateways of their networks, at which other members reach those ports. */
  readonly published: readonly MemberPort[];
  readonly gateways: readonly string[];
  readonly exposed: MappedTraffic['ports'];
}

/**
 * Inspects the members' containers and their networks.
 * @param containers name or id of each member's container. It need not exist now
 */
export async function findWiring(
  { container: { dockerode } }: ContainerRuntimeClient,
  containers: ReadonlyMap<string, string>,
): Promise<FoundWiring> {
  const inspected = await Promise.all(
    [...containers].map(async ([member, container]) => {
      const facts = await dockerode.getContainer(container).inspect().catch(undefinedIfMissing);
      return facts === undefined ? [] : [[member, facts] as const];
    }),
  );
  const all = inspected.flat();
  const networks = [...new Set(all.flatMap(([, { NetworkSettings: settings }]) => Object.keys(settings.Networks ?? {})))];
  const facts = await Promise.all(
    networks.map((name) => (dockerode.getNetwork(name).inspect() as Promise<NetworkFacts>).catch(undefinedIfMissing)),
  );
  const inUse = facts.flatMap((network) => [
    ...(network?.IPAM?.Config ?? []).map(({ Gateway: gateway = '' }) => gateway),
    ...Object.values(network?.Containers ?? {}).map(({ IPv4Address: address }) => address.replace(/\/.*/, '')),
  ]);
  const published = all.flatMap(([member, { NetworkSettings: settings }]) => publishedPortsOf(member, settings.Ports ?? {}));
  const gateways = all.flatMap(([, { NetworkSettings: settings }]) =>
    Object.values(settings.Networks ?? {}).map(({ Gateway: gateway }) => gateway),
  );
  const exposed = Object.fromEntries(
    all.map(([member, { NetworkSettings: settings }]) => [member, listExposed(settings.Ports ?? {})]),
  );
  return { ...wiringOf(all, inUse), networks, published, gateways, exposed };
}

/**
 * Lists the running containers with their addresses, and the members that faults cannot reach.
 * @param inUse all addresses that are assigned in the members' networks
 */
export function wiringOf(
  members: readonly (readonly [member: string, facts: ContainerFacts])[],
  inUse: readonly string[],
): Omit<FoundWiring, 'networks' | 'published' | 'gateways' | 'exposed'> {
  const beyond = new Map<string, string>();
  const running: RunningContainer[] = [];
  const gateways: string[] = [];
  for (const [member, facts] of members) {
    const reason = whyBeyond(facts);
    if (reason !== undefined) beyond.set(member, reason);
    else if (facts.State.Running) {
      const attached = Object.values(facts.NetworkSettings.Networks ?? {}).filter(({ IPAddress: address }) => address !== '');
      const addresses = attached.map(({ IPAddress: address, IPPrefixLen: bits }) => ({
        address,
        subnet: subnetOf(address, bits),
      }));
      running.push({ member, pid: facts.State.Pid, addresses });
      gateways.push(...attached.map(({ Gateway: gateway }) => gateway));
    }
  }
  const own = new Set(running.flatMap(({ addresses }) => addresses.map(({ address }) => address)));
  const others = [...new Set([...gateways, ...inUse])].filter((address) => /^[\d.]+$/.test(address) && !own.has(address));
  return { running, others, beyond };
}

function whyBeyond({ HostConfig: { NetworkMode: mode = '' }, NetworkSettings: settings }: ContainerFacts): string | undefined {
  if (mode === 'host') return "it uses the network of the engine's machine";
  if (mode === 'none') return 'it has no network';
  if (mode.startsWith('container:'))
    return 'it uses the network of another container, so only faults on that container affect it';
  const hasIpv6 = Object.values(settings.Networks ?? {}).some(({ GlobalIPv6Address: address = '' }) => address !== '');
  return hasIpv6 ? 'it has an IPv6 address, on which its packets would bypass the fault' : undefined;
}

/** @param ports `NetworkSettings.Ports`, whose keys are such as '5432/tcp' */
function listExposed(ports: object): ExposedPort[] {
  return Object.keys(ports).flatMap((key) => {
    const [port, protocol] = key.split('/');
    return protocol === 'tcp' || protocol === 'udp' ? [{ protocol, port: Number(port) }] : [];
  });
}

export function undefinedIfMissing(error: unknown): undefined {
  if ((error as { statusCode?: number }).statusCode !== 404) throw error;
  return undefined;
}
