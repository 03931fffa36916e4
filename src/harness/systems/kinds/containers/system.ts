// A system of containers on its own network. Network faults act on its packets, or on links (proxies). The links run in link
// containers, or else in a process on this machine, to which the containers connect.

import { join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { known } from '../../../../runtime/assert.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { sum } from '../../../../runtime/sum.ts';
import { CLIENT } from '../../../links/rule.ts';
import type { DisconnectControl } from '../../parts.ts';
import type { MemberChange } from '../../../links/member-port.ts';
import type { LaunchContext } from '../../system-kind.ts';
import { ContainerSwitch, type SwitchedMember } from '../../docker/container-switch.ts';
import { ContainerLinks } from '../../docker/links/container-links.ts';
import { linkAlias, redirections } from '../../docker/links/link-names.ts';
import { chooseNetwork, SWITCH_READS_NO_CALLS } from '../../docker/network-choice.ts';
import type { ContainerServiceDefinition, ValidContainers } from './options.ts';
import { definition, type Member } from '../../services/options.ts';
import { ContainerMember } from './member.ts';
import { removeMadeFor } from '../../docker/docker-cleanup.ts';
import { controlGroupOf, dockerEngine, labelsOf, thisHarness } from '../../docker/docker-engine.ts';
import { ContainerNetwork, uniqueName } from '../../docker/docker-network.ts';
import { engineFiles } from '../../docker/engine-files.ts';
import { bracketed, type EnginePlace, enginePlace, receiverBy, type WayBack, wayBack } from '../../docker/engine-place.ts';
import { launchOnFreePorts, type LocalSystemOptions, startedOrStopped } from '../../members/launched-system.ts';
import { MountCopies } from '../../docker/mount-copies.ts';
import { linkKey, MAIN_PORT, type Place, ServiceSystem } from '../../services/service-system.ts';
import { tracingEnvironment, type TraceReceiverAddresses } from '../../members/tracing-environment.ts';
import type { SystemExtent } from '../../outside/extent.ts';

export interface ContainerSystemOptions
  extends LocalSystemOptions, Pick<LaunchContext, 'packetFaults' | 'needsLinks' | 'prefersLinks' | 'profiling'> {
  readonly system: ValidContainers;
  /** Where members send their spans. Undefined if they need not send any. */
  readonly tracing: TraceReceiverAddresses | undefined;
}

type ContainerPlace = Place<Member, ContainerServiceDefinition>;

/** Starts the containers, and resolves when all are ready. @throws LaunchError; everything that was started is then stopped */
export async function launchContainerSystem(options: ContainerSystemOptions): Promise<ContainerSystem> {
  const engine = await dockerEngine();
  const controlGroup = await controlGroupOf(engine);
  const { host, bindAddress } = await enginePlace(engine);
  const places = options.system.services.flatMap(({ name: service, members, [definition]: own }) =>
    members.map((name, index) => ({ name, index, service, definition: own })),
  );
  const count = sum(places, (place) => Object.keys(insidePorts(place)).length);
  return launchOnFreePorts(count, options.random, (ports) => {
    const left = [...ports];
    const placed = places.map((place) => ({
      ...place,
      host: { address: host, directAddress: host },
      ports: Object.fromEntries(Object.keys(insidePorts(place)).map((port) => [port, left.shift() as number])),
    }));
    const system = new ContainerSystem(options, placed, {
      engine,
      controlGroup,
      bindAddress,
      name: uniqueName(options.systemId),
    });
    return startedOrStopped(system, () => system.start());
  });
}

interface Means extends Pick<EnginePlace, 'bindAddress'> {
  readonly engine: ContainerRuntimeClient;
  readonly controlGroup: string | undefined;
  /** Name of the network, and prefix of the containers' names. */
  readonly name: string;
}

export class ContainerSystem extends ServiceSystem<Member, ContainerPlace, ContainerMember> {
  disconnecting: DisconnectControl | undefined;
  readonly #options: ContainerSystemOptions;
  readonly #means: Means;
  readonly #places: readonly ContainerPlace[];
  readonly #copies: MountCopies;
  #switch: ContainerSwitch | undefined;
  #linkContainers: ContainerLinks | undefined;
  #network: ContainerNetwork | undefined;
  #wayBack: WayBack | undefined;
  #receiver: string | undefined;

  constructor(options: ContainerSystemOptions, places: readonly ContainerPlace[], means: Means) {
    super(options, places);
    this.#options = options;
    this.#means = means;
    this.#places = places;
    this.#copies = new MountCopies(engineFiles(means.engine, labelsOf(means.name)));
  }

  override get extent(): SystemExtent {
    const members = new Map(this.#places.map((place) => [this.#containerOf(place), place.name]));
    return { processes: [], containers: { owner: this.#means.name, members } };
  }

  override async start(): Promise<void> {
    const { engine, name } = this.#means;
    const { tracing } = this.#options;
    await this.guard.watchEngine(thisHarness());
    this.#network = await ContainerNetwork.create(engine, name, labelsOf(name));
    this.disconnecting = this.#network.disconnecting(
      (member) => this.servers.get(member)?.container,
      (member) => this.#redirectionsOf(member),
    );
    this.#wayBack = await wayBack(engine, name);
    this.#receiver = tracing && (await receiverBy(this.#wayBack, tracing));
    await super.start();
    await this.#switch?.connect(this.report);
    await Promise.all(this.#places.map(async (place) => this.#linkContainers?.follow(place.name, 'started')));
  }

  override async stop(): Promise<void> {
    await super.stop();
    await this.#switch?.stop();
    await this.#linkContainers?.stop();
    await removeMadeFor(this.#means.engine, this.#means.name, this.#copies);
    this.#network = undefined;
  }

  protected override async openNetwork(): Promise<ReadonlyMap<string, string>> {
    const { system, links } = this.#options;
    const choice = links === undefined || system.network === 'links' ? 'direct' : chooseNetwork(system.network, this.#options);
    if (choice === 'links') this.#linkContainers = await this.#startLinkContainers();
    else if (choice !== 'direct') this.#switch = await this.#startSwitch();
    const carrier = this.#switch ?? this.#linkContainers;
    if (carrier === undefined) return super.openNetwork();
    this.network = carrier;
    if (carrier instanceof ContainerLinks) {
      this.proxies = true;
      this.calls = carrier.observed;
      this.readLinkTimes = () => carrier.readTimes();
      if (this.#options.callReading !== undefined) this.requests = carrier;
    } else this.noteUnreadCalls(SWITCH_READS_NO_CALLS);
    this.sockets = this.#switch?.sockets;
    this.processes = this.#switch?.following(this.processes) ?? this.processes;
    return new Map(
      this.#places.flatMap((place) =>
        Object.entries(insidePorts(place)).map(([name, port]) => [
          linkKey(CLIENT, place.name, name),
          known(carrier.endpointOf(place.name, port), 'each port has an entrance'),
        ]),
      ),
    );
  }

  /**
   * Starts the switch, the helper container that applies network faults to packets. Returns undefined if links (user-space
   * proxies) carry the faults instead.
   */
  async #startSwitch(): Promise<ContainerSwitch | undefined> {
    const { system, packetFaults: faults, links, logFolder, clock } = this.#options;
    const { engine, name: owner } = this.#means;
    if (faults === undefined || links === undefined) return undefined;
    const members = this.#reachable();
    try {
      return await ContainerSwitch.start({ engine, owner, members, faults, seed: links.seed, logFolder, clock });
    } catch (error) {
      if (system.network === 'packets') throw error;
      return noteFallback(error);
    }
  }

  /** Returns undefined if the links must run on this machine instead. */
  async #startLinkContainers(): Promise<ContainerLinks | undefined> {
    const { links: { seed = 0 } = {}, logFolder, clock, callReading } = this.#options;
    const { engine, name: owner } = this.#means;
    const members = this.#reachable().map((each) => ({ ...each, networks: [{ name: owner, aliases: [linkAlias(each.id)] }] }));
    const { observation, report } = this;
    return ContainerLinks.start({ engine, owner, members, seed, logFolder, clock, callReading, observation, report }).catch(
      noteFallback,
    );
  }

  #reachable(): SwitchedMember[] {
    return this.#places.map((place) => ({
      id: place.name,
      container: this.#containerOf(place),
      ports: [...new Set(Object.values(insidePorts(place)))],
    }));
  }

  #redirectionsOf(member: string): string[] {
    if (this.#linkContainers === undefined) return [];
    return this.#places.filter(({ name }) => name !== member).flatMap(({ name }) => redirections(name));
  }

  protected override async tellLinks(member: string, change: MemberChange): Promise<void> {
    await (this.#linkContainers?.follow(member, change) ?? super.tellLinks(member, change));
  }

  #containerOf({ name }: ContainerPlace): string {
    return `${this.#means.name}-${name}`;
  }

  protected override get linksListen(): string {
    return `${bracketed(known(this.#wayBack, 'it was found first').listen)}:0`;
  }

  protected override linkAddress(listens: string): string {
    return `${known(this.#wayBack, 'it was found first').host}${listens.slice(listens.lastIndexOf(':'))}`;
  }

  protected memberOf(_place: ContainerPlace, common: Member): Member {
    return common;
  }

  protected portOf(place: ContainerPlace, port: string): number {
    return known(insidePorts(place)[port], `there is a port '${port}'`);
  }

  protected peerAddress(to: ContainerPlace, port: string): string {
    return `${to.name}:${this.portOf(to, port)}`;
  }

  protected makeServer(place: ContainerPlace, member: Member): ContainerMember {
    const { engine, controlGroup, bindAddress, name } = this.#means;
    const { logFolder } = this.#options;
    return new ContainerMember({
      engine,
      controlGroup,
      bindAddress,
      copies: this.#copies,
      member,
      profiling: this.#options.profiling,
      service: place.definition,
      name: this.#containerOf(place),
      labels: labelsOf(name),
      network: known(this.#network, 'it was made first').name,
      redirections: this.#redirectionsOf(place.name),
      ports: Object.entries(place.ports).map(([port, outside]) => ({ inside: this.portOf(place, port), outside })),
      environment: this.#receiver === undefined ? {} : tracingEnvironment(place.service, this.#receiver),
      logFile: join(logFolder, `${place.name}.log`),
      clock: this.clock,
      onEvent: this.report,
    });
  }
}

function noteFallback(error: unknown): undefined {
  process.stderr.write(
    `windtunnel: ${errorMessage(error)}\nwindtunnel: so faults act on TCP proxies instead, which carry only connections to address()\n`,
  );
  return undefined;
}

function insidePorts({ definition: { port, ports } }: Pick<ContainerPlace, 'definition'>): Readonly<Record<string, number>> {
  return { ...(port !== undefined && { [MAIN_PORT]: port }), ...ports };
}
