// Gives each running container of a system a firewall, or else watches its connections.

import { readlinkSync } from 'node:fs';
import type { ContainerRuntimeClient } from 'testcontainers';
import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { awaitAll, poll } from '../../../runtime/wait.ts';
import { dockerEngine, labelsOf } from '../docker/docker-engine.ts';
import { LinkContainer, type LinkSetting, prepareLinkSetting } from '../docker/links/link-container.ts';
import { readTcpTables } from '../docker/links/listeners.ts';
import { localProcessOf } from '../docker/listening-ports.ts';
import { engineAddresses, gatewayOf } from '../docker/published-ports.ts';
import { undefinedIfMissing } from '../docker/switch-wiring.ts';
import { type Boundary, isInSubnets, isOutside } from './boundary.ts';
import type { ConnectionMonitor, SystemContainers } from './extent.ts';
import { type ContainersInEngine, Firewall, type FirewallImage, makeFirewallImage } from './firewall.ts';
import { NetworkTable } from './network-table.ts';
import { ProcessMonitor } from './process-monitor.ts';
import { errorMessage } from '../../../runtime/error-message.ts';

type Inspected = Awaited<ReturnType<ContainerRuntimeClient['container']['inspect']>>;

/** A worker counts as ready as soon as it runs, so it may still download its packages. It gets this long to close its connections. */
const DOWNLOAD_WITHIN = { intervalMs: 200, timeoutMs: 30_000 };

export interface ContainerMonitorOptions {
  /** If false, no helper container starts, so only the containers that run on this machine are watched. */
  readonly confines: boolean;
  /** Whether a fault may restart any container. Default: only their restart policies do. */
  readonly hasFaults?: boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onStep?: ((step: string) => void) | undefined;
}

export class ContainerMonitors {
  readonly #containers: ContainersInEngine;
  readonly #options: ContainerMonitorOptions;
  /** The start of each container that has a monitor. */
  readonly #started = new Map<string, Inspected>();
  #image: Promise<FirewallImage> | undefined;
  #linkSetting: Promise<LinkSetting> | undefined;

  static async create(containers: SystemContainers, options: ContainerMonitorOptions): Promise<ContainerMonitors> {
    return new ContainerMonitors({ ...containers, engine: await dockerEngine() }, options);
  }

  private constructor(containers: ContainersInEngine, options: ContainerMonitorOptions) {
    this.#containers = containers;
    this.#options = options;
  }

  /** Returns the networks and the published ports of all the system's containers, also of those that have not started yet. */
  async readBoundary(): Promise<Pick<Boundary, 'machine' | 'gateways' | 'ports' | 'subnets'>> {
    const { engine, owner } = this.#containers;
    const { dockerode } = engine.container;
    const filters = { label: Object.entries(labelsOf(owner)).map((label) => label.join('=')) };
    const [networks, running, members, { ofMembers, ofLoad, gateways }] = await Promise.all([
      dockerode.listNetworks({ filters }),
      dockerode.listContainers({ filters }),
      Promise.all([...this.#containers.members.keys()].map((name) => this.#inspect(name))),
      engineAddresses(engine),
    ]);
    // The subnet of a macvlan is the user's own network.
    const ranges = networks.flatMap(({ Driver: driver, IPAM: ipam }) => (driver === 'bridge' ? (ipam?.Config ?? []) : []));
    const addresses = running.flatMap((each) =>
      Object.values(each.NetworkSettings.Networks).flatMap((own) => own.IPAddress || []),
    );
    const subnets = ranges.flatMap((range) => range['Subnet'] ?? []);
    const bindings = members.flatMap((each) =>
      Object.values((each?.HostConfig.PortBindings ?? {}) as Record<string, { HostPort: string }[] | null>).flat(),
    );
    const ports = [
      ...running.flatMap((each) => (each.Ports ?? []).map((port) => port.PublicPort)),
      ...bindings.map((each) => each?.HostPort),
    ];
    return {
      machine: [...ofMembers, ...ofLoad, ...ranges.map(gatewayOf)],
      gateways: [...gateways, ...ranges.map(gatewayOf)],
      ports: ports.map(Number).filter(Boolean),
      subnets: [...subnets, ...addresses.filter((address) => !isInSubnets(subnets, address))],
    };
  }

  /** Returns the first process of each container that is in this machine's own network. */
  async listHostProcesses(): Promise<number[]> {
    const all = await Promise.all([...this.#containers.members.keys()].map((name) => this.#inspect(name)));
    const onHost = all.filter((each) => each?.HostConfig.NetworkMode === 'host') as Inspected[];
    return (
      await Promise.all(onHost.map(async (each) => ((await localProcessOf(each)) === undefined ? [] : each.State.Pid)))
    ).flat();
  }

  /**
   * Returns monitors, by the container's name, for the containers that have started since the last call. Each start has a new network.
   * @throws if the connections of one can be neither blocked nor seen
   */
  async monitorStarted(boundary: Boundary): Promise<[string, ConnectionMonitor][]> {
    const tasks = [...this.#containers.members].map(async ([name, member]): Promise<[string, ConnectionMonitor][]> => {
      const before = this.#started.get(name);
      const { confines, hasFaults = false } = this.#options;
      if (confines && !hasFaults && before !== undefined && !mayRestart(before)) return [];
      const facts = await this.#inspect(name);
      if (!isUp(facts) || facts.State.StartedAt === before?.State.StartedAt) return [];
      const monitor = await this.#monitor(member, facts, boundary, before === undefined).catch(async (error: unknown) => {
        const now = await this.#inspect(name);
        if (isUp(now) && now.State.StartedAt === facts.State.StartedAt) throw error;
      });
      this.#started.set(name, facts);
      return monitor === undefined ? [] : [[name, monitor]];
    });
    return (await awaitAll(tasks)).flat();
  }

  async #monitor(member: string, facts: Inspected, boundary: Boundary, isFirst: boolean): Promise<ConnectionMonitor | undefined> {
    const { confines } = this.#options;
    const mode = facts.HostConfig.NetworkMode ?? '';
    // A sidecar is covered by the member whose network it shares.
    if (mode === 'none' || mode.startsWith('container:')) return undefined;
    const folder = await localProcessOf(facts);
    if (mode === 'host') return this.#monitorOnHost(member, facts, folder);
    if (!confines && folder === undefined) return undefined;
    if (confines && isFirst && folder !== undefined) await this.#awaitDownloads(member, folder, boundary);
    const container = this.#containers.engine.container.getById(facts.Id);
    const common = { member, kill: (): void => void container.kill().catch(() => {}), close: (): void => {} };
    const firewall = confines ? await this.#startFirewall(facts, boundary).catch(errorMessage) : undefined;
    if (firewall instanceof Firewall) return { ...common, isBlocking: true, read: () => firewall.read() };
    const readTables = folder === undefined ? await this.#startReader(facts) : () => readTcpTables(folder);
    const table = new NetworkTable();
    return { ...common, isBlocking: false, whyNotBlocking: firewall, read: async () => table.update(await readTables()).used };
  }

  async #startFirewall({ Id: id }: Inspected, boundary: Boundary): Promise<Firewall> {
    this.#image ??= makeFirewallImage(this.#containers);
    const image = await this.#image;
    const start = (from: FirewallImage): Promise<Firewall> =>
      Firewall.start(this.#containers, from, id, boundary, this.#options.clock);
    return image.mounts === undefined ? start(image) : start(image).catch(() => start({ ...image, mounts: undefined }));
  }

  #monitorOnHost(member: string, { State: state }: Inspected, folder: string | undefined): ConnectionMonitor | undefined {
    const { confines, clock } = this.#options;
    const isVisible = (): boolean => readlinkSync(`${folder}/ns/net`) === readlinkSync('/proc/self/ns/net');
    if (folder !== undefined && attempt(isVisible) === true)
      return new ProcessMonitor({ member, family: { root: state.Pid } }, confines ? clock : undefined);
    if (confines) throw new Error(`${member} has network_mode: host, and this user may not read its sockets`);
    return undefined;
  }

  async #awaitDownloads(member: string, folder: string, boundary: Boundary): Promise<void> {
    const { clock, signal, onStep } = this.#options;
    const table = new NetworkTable();
    const hasEnded = async (): Promise<boolean> => {
      const { listens, open } = table.update(await readTcpTables(folder));
      return listens || !open.some((server) => isOutside(boundary, server));
    };
    if (await hasEnded()) return;
    onStep?.(`waiting for ${member}, which may still be downloading packages`);
    await poll(clock, { ...DOWNLOAD_WITHIN, signal }, hasEnded);
  }

  /** Reads the tables in a container that shares the member's network, because the member's image may have no tool for that. */
  async #startReader({ Id: id, Name: name, State: state }: Inspected): Promise<() => Promise<string[]>> {
    const { engine, owner } = this.#containers;
    this.#linkSetting ??= prepareLinkSetting(engine, owner, this.#options.clock, () => {});
    const plan = { name: `${name.replace(/^\//, '')}.connections-${Date.parse(state.StartedAt)}`, networks: id, ports: [] };
    const reader = await LinkContainer.start(await this.#linkSetting, plan);
    return () => reader.send('tcpTables', {});
  }

  #inspect(name: string): Promise<Inspected | undefined> {
    return this.#containers.engine.container.getById(name).inspect().catch(undefinedIfMissing);
  }
}

function isUp(facts: Inspected | undefined): facts is Inspected {
  return facts?.State.Running === true && !facts.State.Restarting;
}

function mayRestart({ HostConfig: config }: Inspected): boolean {
  return !['', 'no'].includes(config.RestartPolicy?.Name ?? '');
}
