// A system of containers on its own network. The links run as a process of this machine, which the
// containers reach at its address in that network.

import { createServer } from 'node:net';
import { join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { known } from '../../../runtime/assert.ts';
import type { DisconnectControl } from '../parts.ts';
import type { ContainerServiceDefinition, ValidContainers } from './options.ts';
import { definition, type Member } from '../services/options.ts';
import { ContainerMember } from './member.ts';
import { removeMadeFor } from '../docker/docker-cleanup.ts';
import { controlGroupOf, dockerEngine, labelsOf, thisHarness } from '../docker/docker-engine.ts';
import { ContainerNetwork } from '../docker/docker-network.ts';
import { launchOnFreePorts, type LocalSystemOptions, LINKS_LISTEN, startedOrStopped } from '../members/launched-system.ts';
import { MountCopies } from '../docker/mount-copies.ts';
import { MAIN_PORT, type Place, ServiceSystem } from '../services/service-system.ts';
import { tracingEnvironment, type TraceReceiverAddresses } from '../members/tracing-environment.ts';

export interface ContainerSystemOptions extends LocalSystemOptions {
  readonly system: ValidContainers;
  /** Undefined if members need not send spans. */
  readonly tracing: TraceReceiverAddresses | undefined;
}

/** This machine, as containers see it if the engine runs in a virtual machine. */
const HOST_ALIAS = 'host.docker.internal';

type ContainerPlace = Place<Member, ContainerServiceDefinition>;

/** Resolves when every member is ready. @throws LaunchError; then nothing is left running */
export async function launchContainerSystem(options: ContainerSystemOptions): Promise<ContainerSystem> {
  const engine = await dockerEngine();
  const controlGroup = await controlGroupOf(engine);
  const places = options.system.services.flatMap(({ name: service, members, [definition]: own }) =>
    members.map((name, index) => ({ name, index, service, definition: own })),
  );
  const count = places.reduce((sum, place) => sum + Object.keys(insidePorts(place)).length, 0);
  return launchOnFreePorts(count, options.random, (ports) => {
    const left = [...ports];
    const placed = places.map((place) => ({
      ...place,
      ports: Object.fromEntries(Object.keys(insidePorts(place)).map((port) => [port, left.shift() as number])),
    }));
    const system = new ContainerSystem(options, placed, {
      engine,
      controlGroup,
      name: `windtunnel-${options.systemId}-${ports[0] ?? process.pid}`,
    });
    return startedOrStopped(system, () => system.start());
  });
}

interface Means {
  readonly engine: ContainerRuntimeClient;
  readonly controlGroup: string | undefined;
  /** Name of the network, and prefix of the containers' names. */
  readonly name: string;
}

export class ContainerSystem extends ServiceSystem<Member, ContainerPlace, ContainerMember> {
  disconnecting: DisconnectControl | undefined;
  readonly #options: ContainerSystemOptions;
  readonly #means: Means;
  readonly #copies = new MountCopies();
  #network: ContainerNetwork | undefined;
  /** This machine's address in the network. Undefined if it has none there. */
  #gateway: string | undefined;
  #receiver: string | undefined;

  constructor(options: ContainerSystemOptions, places: readonly ContainerPlace[], means: Means) {
    super(options, places);
    this.#options = options;
    this.#means = means;
  }

  override async start(): Promise<void> {
    const { engine, name } = this.#means;
    const { tracing } = this.#options;
    await this.guard.watchEngine(thisHarness());
    this.#network = await ContainerNetwork.create(engine, name, labelsOf(name));
    this.disconnecting = this.#network.disconnecting((member) => this.servers.get(member)?.container);
    const { gateway } = this.#network;
    if (gateway !== undefined && (await isOurs(gateway))) this.#gateway = gateway;
    this.#receiver =
      tracing && (this.#gateway === undefined ? onHost(tracing.receiver) : await tracing.receiverAt(this.#gateway));
    await super.start();
  }

  override async stop(): Promise<void> {
    await super.stop();
    await removeMadeFor(this.#means.engine, this.#means.name, this.#copies);
    this.#network = undefined;
  }

  protected override get linksListen(): string {
    return this.#gateway === undefined ? LINKS_LISTEN : `${this.#gateway}:0`;
  }

  protected override linkAddress(listens: string): string {
    return onHost(`//${listens}`).slice(2);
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
    const { engine, controlGroup, name } = this.#means;
    const { logFolder } = this.#options;
    return new ContainerMember({
      engine,
      controlGroup,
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

function isOurs(host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(0, host, () => server.close(() => resolve(true)));
  });
}

function onHost(url: string): string {
  return url.replace(/\/\/127\.0\.0\.1(?=:)/, `//${HOST_ALIAS}`);
}
