// Starts a cluster of Windtunnel nodes with Testcontainers. Each node has a container and a volume. The links (proxies for
// network faults) share one more container. This process and the generators reach the nodes at published ports. Containers reach
// one another by name.

import { mkdirSync } from 'node:fs';
import type { ContainerRuntimeClient } from 'testcontainers';
import { known } from '../../../../runtime/assert.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import type { LinkPlan } from '../../../links/link-table.ts';
import { CLIENT } from '../../../links/rule.ts';
import type { Parts } from '../../parts.ts';
import { LaunchError } from '../../running-system.ts';
import type { MemberTracing } from '../../system-kind.ts';
import {
  type ContainerHandle,
  type ContainerLimits,
  type ContainerPlan,
  startOwnContainer,
} from '../../docker/container-handle.ts';
import { removeMadeFor } from '../../docker/docker-cleanup.ts';
import { controlGroupOf, dockerEngine, labelsOf } from '../../docker/docker-engine.ts';
import { IMAGE_PORTS, imageOfCheckout } from './image.ts';
import { ContainerNetwork, uniqueName } from '../../docker/docker-network.ts';
import { type EnginePlace, enginePlace, HOST_ALIAS, wayBack } from '../../docker/engine-place.ts';
import { launchOnFreePorts, startedOrStopped } from '../../members/launched-system.ts';
import { NodeCluster, type NodeClusterOptions } from './node-cluster.ts';
import type { NodeHome } from './node-process.ts';
import { preparePacketDrops } from './packet-drops.ts';
import type { ProcessHandle } from '../../members/process-handle.ts';

export interface DockerClusterOptions extends NodeClusterOptions {
  /** Image of the nodes. Default: the image of this Windtunnel, which is built if it is missing. */
  readonly image?: string | undefined;
  readonly limits: ContainerLimits;
  /** Whether faults may drop packets, for which helper containers get the capability NET_ADMIN. */
  readonly netAdmin: boolean;
  readonly onStep?: ((step: string) => void) | undefined;
  /** Ends the build of an image. */
  readonly signal?: AbortSignal | undefined;
}

/** First port of the clients' links in their container. Links between nodes take free ports. */
const FIRST_LINK_PORT = 7_500;
const LINKS_ALIAS = 'links';

/**
 * Starts the nodes in containers, and resolves when all listen.
 * @throws LaunchError; everything that was started is then stopped
 */
export async function launchContainers(options: DockerClusterOptions): Promise<DockerCluster> {
  const { nodes, random, onStep, signal } = options;
  mkdirSync(options.logFolder, { recursive: true });
  const engine = await dockerEngine();
  const controlGroup = await controlGroupOf(engine);
  const place = await enginePlace(engine);
  const image =
    options.image ??
    (await imageOfCheckout(
      engine,
      (name, progress) => onStep?.(`building the image ${name}${progress ? `: ${progress}` : ''}`),
      signal,
    ));
  // Each node needs two direct ports and two for its links.
  return launchOnFreePorts(nodes * 4, random, (ports) => {
    const cluster = new DockerCluster(options, { engine, place, image, controlGroup, ports });
    return startedOrStopped(cluster, () => cluster.start());
  });
}

interface Means {
  readonly engine: ContainerRuntimeClient;
  readonly place: EnginePlace;
  readonly image: string;
  readonly controlGroup: string | undefined;
  /** Free ports to publish on the engine's machine, four for each node. */
  readonly ports: readonly number[];
}

export class DockerCluster extends NodeCluster {
  disconnecting: Parts['disconnecting'];
  packetFilter: Parts['packetFilter'];
  readonly #options: DockerClusterOptions;
  readonly #means: Means;
  readonly #name: string;
  readonly #handles = new Map<string, ContainerHandle>();
  #network: ContainerNetwork | undefined;
  #volumes: string[] = [];
  /** The address of this machine, as containers see it. The engine resolves 'host-gateway' to its own machine. */
  #hostAddress = 'host-gateway';

  constructor(options: DockerClusterOptions, means: Means) {
    const places = Array.from({ length: options.nodes }, (_, at) => {
      const id = `n${at + 1}`;
      return {
        id,
        listen: addresses('0.0.0.0', IMAGE_PORTS.grpc, IMAGE_PORTS.http),
        inside: addresses(id, IMAGE_PORTS.grpc, IMAGE_PORTS.http),
        outside: addresses(means.place.host, known(means.ports[2 * at], 'two each'), known(means.ports[2 * at + 1], 'two each')),
      };
    });
    super(options, places);
    this.#options = options;
    this.#means = means;
    this.#name = uniqueName(options.systemId);
  }

  async start(): Promise<void> {
    const { systemId, tracing, netAdmin, signal = new AbortController().signal } = this.#options;
    const { engine, place } = this.#means;
    const network = await ContainerNetwork.create(engine, this.#name, labelsOf(systemId));
    this.#network = network;
    if (tracing?.destination !== undefined && (place.kind === 'remote' || place.kind === 'around'))
      this.#hostAddress = (await wayBack(engine, network.name)).listen;
    await this.startNodes(fromContainers(tracing));
    const container = (node: string) => known(this.#handles.get(node), `no such node: ${node}`).id;
    this.disconnecting = network.disconnecting(container);
    if (!netAdmin) return;
    const dropPackets = await preparePacketDrops({ engine, owner: this.#name }, container('n1'), signal);
    this.packetFilter = (node, probability) => dropPackets(container(node), probability);
  }

  override async stop(): Promise<void> {
    await super.stop();
    if (this.#options.netAdmin) await removeMadeFor(this.#means.engine, this.#name);
    const problems = [
      ...(await Promise.all(this.#volumes.map((name) => this.#deleteVolume(name)))),
      await this.#network?.remove(),
    ].filter((problem) => problem !== undefined);
    this.#network = undefined;
    for (const problem of problems) process.stderr.write(`${problem}; npx --no-install windtunnel doctor --clean removes it\n`);
  }

  protected placeLinks(plans: readonly LinkPlan[]): readonly LinkPlan[] {
    let next = FIRST_LINK_PORT;
    return plans.map((plan) => ({ ...plan, listen: `0.0.0.0:${plan.from === CLIENT ? next++ : 0}` }));
  }

  protected addressOfLink({ from }: LinkPlan, listens: string): string {
    const port = Number(listens.split(':')[1]);
    if (from !== CLIENT) return `${LINKS_ALIAS}:${port}`;
    return `${this.#means.place.host}:${
      known(
        this.#linkPorts.find(({ inside }) => inside === port),
        'a link of clients has a port',
      ).outside
    }`;
  }

  protected override spawnLinks(args: readonly string[]): Promise<ProcessHandle> {
    return startOwnContainer(this.#means.engine, {
      ...this.#plan(LINKS_ALIAS, args),
      ports: this.#linkPorts,
      // No limits: the links are part of the harness, not of the system under test.
      limits: {},
    });
  }

  get #linkPorts(): ContainerPlan['ports'] {
    const { nodes } = this.#options;
    return this.#means.ports.slice(2 * nodes).map((outside, at) => ({ inside: FIRST_LINK_PORT + at, outside }));
  }

  protected home(id: string): NodeHome {
    const { engine, ports } = this.#means;
    const { limits, environment } = this.#options;
    const volume = `${this.#name}-${id}`;
    const first = 2 * (Number(id.slice(1)) - 1);
    return {
      // --insecure is safe here, because the containers' network is closed.
      spawn: async (args) => {
        await this.#createVolume(volume);
        const handle = await startOwnContainer(engine, {
          ...this.#plan(id, [...args, '--data', '/data', '--insecure']),
          environment: environment?.(id) ?? {},
          ports: [
            { inside: IMAGE_PORTS.grpc, outside: known(ports[first], 'two for each node') },
            { inside: IMAGE_PORTS.http, outside: known(ports[first + 1], 'two for each node') },
          ],
          volume,
          limits,
        });
        this.#handles.set(id, handle);
        return handle;
      },
      deleteData: async () => {
        const problem = await this.#deleteVolume(volume);
        if (problem !== undefined) throw new LaunchError(problem);
      },
    };
  }

  #plan(alias: string, args: readonly string[]) {
    const { image, place, controlGroup } = this.#means;
    const name = `${this.#name}-${alias}`;
    const network = known(this.#network, 'it was made first').name;
    return {
      image,
      name,
      network,
      alias,
      args,
      environment: {},
      bindAddress: place.bindAddress,
      hostAddress: this.#hostAddress,
      controlGroup,
      labels: labelsOf(this.#options.systemId),
    };
  }

  async #createVolume(name: string): Promise<void> {
    if (this.#volumes.includes(name)) return;
    await this.#means.engine.container.dockerode.createVolume({ Name: name, Labels: labelsOf(this.#options.systemId) });
    this.#volumes.push(name);
  }

  /** Removes a volume. Resolves with an error message if that failed. */
  async #deleteVolume(name: string): Promise<string | undefined> {
    try {
      await this.#means.engine.container.dockerode.getVolume(name).remove();
      this.#volumes = this.#volumes.filter((other) => other !== name);
      return undefined;
    } catch (error) {
      return `the volume ${name} could not be removed: ${errorMessage(error)}`;
    }
  }
}

function addresses(host: string, grpc: number, http: number) {
  return { grpc: `${host}:${grpc}`, http: `${host}:${http}` };
}

/**
 * Rewrites loopback URLs so that they refer to the host machine, because a container has its own loopback.
 * @throws LaunchError
 */
function fromContainers(tracing: MemberTracing | undefined): MemberTracing | undefined {
  const destination = tracing?.destination;
  switch (destination?.kind) {
    case undefined:
      return tracing;
    case 'otlp':
    case 'jaeger':
      return { destination: { ...destination, url: onHost(destination.url) } };
    case 'jaeger-udp':
      return { destination: { ...destination, host: onHost(`//${destination.host}`).slice(2) } };
    case 'file':
      throw new LaunchError(
        `nodes in containers cannot write traces to ${destination.path}, a file of this machine: use --traces otlp=URL`,
      );
  }
}

function onHost(url: string): string {
  return url.replace(/\/\/(127\.0\.0\.1|localhost|\[::1\])(?=[:/]|$)/, `//${HOST_ALIAS}`);
}
