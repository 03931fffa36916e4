// Finds where the Docker engine runs relative to this process, and so how the harness and the containers reach each other.

import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { BlockList, createServer, isIP, isIPv6 } from 'node:net';
import { hostname, networkInterfaces, release } from 'node:os';
import type { ContainerRuntimeClient } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { isLoopback, unbracketed } from '../../../runtime/loopback.ts';
import { LaunchError } from '../running-system.ts';
import type { TraceReceiverAddresses } from '../members/tracing-environment.ts';

export interface EnginePlace {
  /**
   * - `here`: the engine shares our network. Only then do we reach a container's own address.
   * - `forwarded`: it has a network of its own, and forwards ports to our loopback, as Docker
   *   Desktop and rootless engines do.
   * - `around`: this process runs in one of its containers.
   * - `remote`: it is on another machine, or in a container beside ours.
   */
  readonly kind: 'here' | 'forwarded' | 'around' | 'remote';
  /** Host at which published ports are reached. IPv6 is in brackets, so `${host}:${port}` is an address. */
  readonly host: string;
  /** `HostIp` for the ports that the harness publishes: the narrowest address that it can reach. */
  readonly bindAddress: string;
  /** Id of the container in which this process runs, if the kind is `around`. */
  readonly ownContainer?: string;
}

/** How the containers of one network reach a server of this process. */
export interface WayBack {
  /** IP address at which the server must listen. */
  readonly listen: string;
  /** Host that the containers connect to. IPv6 is in brackets. */
  readonly host: string;
}

/** Host name of this machine for the containers of an engine in a virtual machine. */
export const HOST_ALIAS = 'host.docker.internal';

const LOOPBACK = '127.0.0.1';
const AT_LOOPBACK = { host: LOOPBACK, bindAddress: LOOPBACK } as const;

const places = new WeakMap<ContainerRuntimeClient, Promise<EnginePlace>>();

/**
 * Finds where the engine runs relative to this process. The result is cached.
 * @throws LaunchError if the engine's host name cannot be resolved
 */
export function enginePlace(engine: ContainerRuntimeClient): Promise<EnginePlace> {
  return places.getOrInsertComputed(engine, () => findPlace(engine).then((found) => shareWithTestcontainers(engine, found)));
}

/**
 * Returns the host at which to reach a port that the harness did not publish itself.
 * @param hostIp the address to which the port is bound on the engine's machine; '' means all
 * @returns a host as in `EnginePlace`, or undefined if the port is bound to a loopback that this process cannot reach
 */
export function hostOfPublished({ kind, host }: EnginePlace, hostIp: string): string | undefined {
  if (hostIp === '' || hostIp === '0.0.0.0') return host;
  if (hostIp === '::') return host === LOOPBACK ? '[::1]' : host;
  return isLoopback(hostIp) && (kind === 'around' || kind === 'remote') ? undefined : bracketed(hostIp);
}

/**
 * Finds how the containers of a network reach this process. If this process runs in a container of the engine, that container
 * joins the network, because the engine keeps networks apart. `removeNetwork` disconnects that container again.
 * @param network name or ID of an existing network
 */
export async function wayBack(engine: ContainerRuntimeClient, network: string): Promise<WayBack> {
  const { kind, host, ownContainer } = await enginePlace(engine);
  const { dockerode } = engine.container;
  const at = (address: string): WayBack => ({ listen: address, host: bracketed(address) });
  if (kind === 'remote') return at(await ownAddressTowards(unbracketed(host)));
  if (ownContainer !== undefined) {
    const joined = async () => (await inspectNetwork(engine, network)).Containers?.[ownContainer]?.IPv4Address;
    if ((await joined()) === undefined) await dockerode.getNetwork(network).connect({ Container: ownContainer });
    return at((await joined())?.split('/')[0] ?? LOOPBACK);
  }
  const gateway = gatewayOf(await inspectNetwork(engine, network));
  if (gateway !== undefined && (await isOurs(gateway))) return at(gateway);
  // The gateway is not a local address: Podman creates the bridge only with the first container, and a rootless engine hides the
  // bridge. Use another address of this machine instead.
  const outer = ownInterfaces().find(({ internal, family }) => !internal && family === 'IPv4');
  if (outer !== undefined && (await factsOf(engine)).isOnThisMachine) return at(outer.address);
  return { listen: LOOPBACK, host: HOST_ALIAS };
}

/** Resolves with the URL at which containers reach the harness's OTLP receiver. */
export async function receiverBy({ listen, host }: WayBack, tracing: TraceReceiverAddresses): Promise<string> {
  const url = new URL(listen === LOOPBACK ? tracing.receiver : await tracing.receiverAt(listen));
  url.hostname = host;
  return url.href;
}

/** Removes a network that the harness created. The harness's own container may have joined it: see `wayBack`. */
export async function removeNetwork(engine: ContainerRuntimeClient, id: string): Promise<void> {
  const network = engine.container.dockerode.getNetwork(id);
  const { Containers: joined } = await inspectNetwork(engine, id);
  for (const container of Object.keys(joined ?? {}))
    await network.disconnect({ Container: container, Force: true }).catch(() => {});
  await network.remove();
}

/**
 * Tells Testcontainers the host of published ports, for its wait strategies. Inside any container, Testcontainers would otherwise
 * use the gateway of the default bridge. That host is wrong if the engine runs in the same container.
 */
function shareWithTestcontainers(engine: ContainerRuntimeClient, place: EnginePlace): EnginePlace {
  const address = unbracketed(place.host);
  Object.assign(engine.info.containerRuntime, { host: address, hostIps: [{ address, family: isIP(address) }] });
  return place;
}

async function findPlace(engine: ContainerRuntimeClient): Promise<EnginePlace> {
  const { host: dialled } = engine.container.dockerode.modem as { host?: string };
  const name = process.env['TESTCONTAINERS_HOST_OVERRIDE'] || dialled;
  const address = name === undefined ? undefined : await addressOf(name);
  const isNamed = address !== undefined && !isLoopback(address);
  const own = await findOwnContainer(engine);
  if (own !== undefined) return { kind: 'around', ...(await reachedAt(isNamed ? address : own.gateway)), ownContainer: own.id };
  if (isNamed) return { kind: 'remote', ...(await reachedAt(address)) };
  const gateway = gatewayOf(await inspectNetwork(engine, 'bridge').catch(() => ({})));
  const { isOnThisMachine, isRootless } = await factsOf(engine);
  const isHere = (isOnThisMachine && !isRootless) || (gateway !== undefined && (await isOurs(gateway)));
  return { kind: isHere ? 'here' : 'forwarded', ...AT_LOOPBACK };
}

async function factsOf(engine: ContainerRuntimeClient): Promise<{ isOnThisMachine: boolean; isRootless: boolean }> {
  const info = (await engine.container.dockerode.info()) as {
    Name?: string;
    KernelVersion?: string;
    SecurityOptions?: string[] | null;
  };
  return {
    isOnThisMachine: info.Name === hostname() && info.KernelVersion === release(),
    isRootless: info.SecurityOptions?.includes('name=rootless') ?? false,
  };
}

/**
 * Returns the host and bind address for an engine at `address`. An address outside the local subnets may be a NAT address, which
 * the engine cannot bind. Ports are then bound to all addresses.
 */
async function reachedAt(address: string): Promise<Pick<EnginePlace, 'host' | 'bindAddress'>> {
  const neighbours = new BlockList();
  for (const { address: own, cidr } of ownInterfaces())
    neighbours.addSubnet(own, Number(cidr?.split('/')[1] ?? 32), familyOf(own));
  const isExact = neighbours.check(address, familyOf(address)) || (await isOurs(address));
  return { host: bracketed(address), bindAddress: isExact ? address : isIPv6(address) ? '::' : '0.0.0.0' };
}

/** Finds the container in which this process runs. Compares the addresses of interfaces, because host names can be overridden. */
async function findOwnContainer(engine: ContainerRuntimeClient): Promise<{ id: string; gateway: string } | undefined> {
  if (!existsSync('/.dockerenv') && !existsSync('/run/.containerenv')) return undefined;
  const { dockerode } = engine.container;
  const interfaces = ownInterfaces();
  for (const { Id: id, NetworkSettings: settings } of await dockerode.listContainers())
    for (const { IPAddress: ip, MacAddress: mac, Gateway: gateway } of Object.values(settings.Networks))
      if (gateway !== '' && interfaces.some((each) => each.address === ip && each.mac === mac)) return { id, gateway };
  return undefined;
}

interface NetworkFacts {
  readonly IPAM?: { readonly Config?: readonly { readonly Gateway?: string }[] | null };
  readonly Containers?: Readonly<Record<string, { readonly IPv4Address: string }>> | null;
}

function inspectNetwork(engine: ContainerRuntimeClient, network: string): Promise<NetworkFacts> {
  return engine.container.dockerode.getNetwork(network).inspect() as Promise<NetworkFacts>;
}

function gatewayOf({ IPAM: addresses }: NetworkFacts): string | undefined {
  return addresses?.Config?.find(({ Gateway: gateway }) => gateway !== undefined && !isIPv6(gateway))?.Gateway;
}

/** Resolves a host name. Prefers IPv4, because not every engine publishes ports on IPv6. @throws LaunchError */
export async function addressOf(name: string): Promise<string> {
  try {
    return (await lookup(unbracketed(name), { order: 'ipv4first' })).address;
  } catch (error) {
    throw new LaunchError(
      `'${name}', where the Docker engine publishes ports, has no address (${errorMessage(error)}): TESTCONTAINERS_HOST_OVERRIDE must be a host name or an IP address`,
      { cause: error },
    );
  }
}

/** Returns the local address on the route to `address`. Connecting a datagram socket chooses the route, and sends nothing. */
async function ownAddressTowards(address: string): Promise<string> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  try {
    socket.connect(9, address);
    await once(socket, 'connect');
    return socket.address().address;
  } finally {
    socket.close();
  }
}

/** Whether an address is local. Tries to listen on it, because `networkInterfaces` omits a bridge without containers. */
function isOurs(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(0, address, () => server.close(() => resolve(true)));
  });
}

function ownInterfaces() {
  return Object.values(networkInterfaces()).flatMap((some) => some ?? []);
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4';
}

export function bracketed(address: string): string {
  return isIPv6(address) ? `[${address}]` : address;
}
