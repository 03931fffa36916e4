// A system of containers on its own network. The links run as a process of this machine, which the
// containers reach by the way back.

import { join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { known } from '../../../runtime/assert.ts';
import type { DisconnectControl } from '../parts.ts';
import type { ContainerServiceDefinition, ValidContainers } from './options.ts';
import { definition, type Member } from '../services/options.ts';
import { ContainerMember } from './member.ts';
import { removeMadeFor } from '../docker/docker-cleanup.ts';
import { controlGroupOf, dockerEngine, labelsOf, thisHarness } from '../docker/docker-engine.ts';
import { ContainerNetwork, uniqueName } from '../docker/docker-network.ts';
import { engineFiles } from '../docker/engine-files.ts';
import { bracketed, type EnginePlace, enginePlace, receiverBy, type WayBack, wayBack } from '../docker/engine-place.ts';
import { launchOnFreePorts, type LocalSystemOptions, startedOrStopped } from '../members/launched-system.ts';
import { MountCopies } from '../docker/mount-copies.ts';
import { MAIN_PORT, type Place, ServiceSystem } from '../services/service-system.ts';
import { tracingEnvironment, type TraceReceiverAddresses } from '../members/tracing-environment.ts';

export interface ContainerSystemOptions extends LocalSystemOptions {
  readonly system: ValidContainers;
  /** Undefined if members need not send spans. */
  readonly tracing: TraceReceiverAddresses | undefined;
}

type ContainerPlace = Place<Member, ContainerServiceDefinition>;

/** Resolves when every member is ready. @throws LaunchError; then nothing is left running */
export async function launchContainerSystem(options: ContainerSystemOptions): Promise<ContainerSystem> {
  const engine = await dockerEngine();
  const controlGroup = await controlGroupOf(engine);
  const { host, bindAddress } = await enginePlace(engine);
  const places = options.system.services.flatMap(({ name: service, members, [definition]: own }) =>
    members.map((name, index) => ({ name, index, service, definition: own })),
  );
  const count = places.reduce((sum, place) => sum + Object.keys(insidePorts(place)).length, 0);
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
  readonly #copies: MountCopies;
  #network: ContainerNetwork | undefined;
  #wayBack: WayBack | undefined;
  #receiver: string | undefined;

  constructor(options: ContainerSystemOptions, places: readonly ContainerPlace[], means: Means) {
    super(options, places);
    this.#options = options;
    this.#means = means;
    this.#copies = new MountCopies(engineFiles(means.engine, labelsOf(means.name)));
  }

  override async start(): Promise<void> {
    const { engine, name } = this.#means;
    const { tracing } = this.#options;
    await this.guard.watchEngine(thisHarness());
    this.#network = await ContainerNetwork.create(engine, name, labelsOf(name));
    this.disconnecting = this.#network.disconnecting((member) => this.servers.get(member)?.container);
    this.#wayBack = await wayBack(engine, name);
    this.#receiver = tracing && (await receiverBy(this.#wayBack, tracing));
    await super.start();
  }

  override async stop(): Promise<void> {
    await super.stop();
    await removeMadeFor(this.#means.engine, this.#means.name, this.#copies);
    this.#network = undefined;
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
      service: place.definition,
      name: `${name}-${place.name}`,
      labels: labelsOf(name),
      network: known(this.#network, 'it was made first').name,
      ports: Object.entries(place.ports).map(([port, outside]) => ({ inside: this.portOf(place, port), outside })),
      environment: this.#receiver === undefined ? {} : tracingEnvironment(place.service, this.#receiver),
      logFile: join(logFolder, `${place.name}.log`),
      clock: this.clock,
      onEvent: this.report,
    });
  }
}

function insidePorts({ definition: { port, ports } }: Pick<ContainerPlace, 'definition'>): Readonly<Record<string, number>> {
  return { ...(port !== undefined && { [MAIN_PORT]: port }), ...ports };
}
