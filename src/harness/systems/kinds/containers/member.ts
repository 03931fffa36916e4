// One member of a `containers` system. After a crash, the same container is started again, with its data.

import { type ContainerRuntimeClient, GenericContainer, type ImageName } from 'testcontainers';
import { known } from '../../../../runtime/assert.ts';
import { checkContainerPort } from '../../docker/container-port.ts';
import type { ContainerServiceDefinition } from './options.ts';
import { command, type Member } from '../../services/options.ts';
import { LaunchError } from '../../running-system.ts';
import { partsOf } from '../../docker/mount-parts.ts';
import { ContainerHandle, portBindings, type PublishedPort, READY_BY_ITS_OUTPUT } from '../../docker/container-handle.ts';
import { valueFor } from '../../services/member-values.ts';
import type { MountCopies } from '../../docker/mount-copies.ts';
import type { ProcessHandle } from '../../members/process-handle.ts';
import type { ServiceMemberOptions } from '../../services/service-member.ts';
import { SupervisedMember } from '../../services/supervised-member.ts';
import type { CheckedPort } from '../../services/accept-queue.ts';
import { localProcessOf } from '../../docker/listening-ports.ts';
import type { MemberProfiling } from '../../members/member-profiling.ts';
import { attachToContainer, parseVariables } from '../../docker/container-profiling.ts';

export interface ContainerMemberOptions extends ServiceMemberOptions<Member, ContainerServiceDefinition> {
  readonly engine: ContainerRuntimeClient;
  /** Copies of the mounted files and folders. All members of the system share them. */
  readonly copies: MountCopies;
  readonly profiling: MemberProfiling | undefined;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly network: string;
  /** Entries of the engine's `Links`, which lead the names of other members to their link containers. */
  readonly redirections: readonly string[];
  readonly ports: readonly PublishedPort[];
  /** Host address to which the published ports are bound. See `EnginePlace`. */
  readonly bindAddress: string;
  /** Parent cgroup of the container. Undefined leaves the choice to the engine. See `controlGroupOf`. */
  readonly controlGroup: string | undefined;
}

/** Protected properties of a GenericContainer. */
interface Inside {
  readonly createOpts: { Env?: string[] };
  readonly imageName: ImageName;
  /** Each entry of `Binds` has the form 'source:target:mode'. */
  readonly hostConfig: { Binds?: string[]; Memory?: number };
}

export class ContainerMember extends SupervisedMember<Member, ContainerServiceDefinition> {
  readonly #options: ContainerMemberOptions;
  #container: string | undefined;

  constructor(options: ContainerMemberOptions) {
    const { service, engine, clock } = options;
    const checkPort = (member: Member): Promise<void> =>
      checkContainerPort(engine, known(this.#container, 'the member has started'), member, clock);
    super({ ...options, service: { ...service, ready: service.ready === 'tcp' ? checkPort : service.ready } });
    this.#options = options;
  }

  get container(): string | undefined {
    return this.#container;
  }

  protected async findCheckedPort(): Promise<CheckedPort | undefined> {
    const { service, member, engine } = this.#options;
    if (service.ready !== 'tcp' || this.#container === undefined) return undefined;
    return { port: member.port, procFolder: await localProcessOf(await engine.container.getById(this.#container).inspect()) };
  }

  protected async deleteData(): Promise<void> {
    const id = this.#container;
    this.#container = undefined;
    if (id !== undefined) await this.#options.engine.container.getById(id).remove({ force: true, v: true });
  }

  protected async spawnOnce(): Promise<ProcessHandle> {
    const { engine, name } = this.#options;
    if (this.#container !== undefined) return ContainerHandle.join(engine, this.#container);
    const container = this.#make();
    await this.#isolateMounts((container as unknown as Inside).hostConfig);
    await this.#addProfilers(container);
    const handle = await ContainerHandle.start(engine, container, { name, afterwards: 'stays' });
    this.#container = handle.id;
    return handle;
  }

  protected advice(): string {
    return '';
  }

  /** Replaces the container's writable mounts: a path with its copy, a volume with a new volume. */
  async #isolateMounts(hostConfig: Inside['hostConfig']): Promise<void> {
    const { engine, copies, network, labels } = this.#options;
    const binds = (hostConfig.Binds ?? []).map((bind) => ({ ...partsOf(bind), rest: bind.replace(/^[^:]*/, '') }));
    await copies.add(binds.filter(({ kind }) => kind === 'path'));
    const own: string[] = [];
    for (const { kind, source, isReadOnly, rest } of binds) {
      if (kind === 'volume' && !isReadOnly) {
        const name = `${network}-${source}`;
        await engine.container.dockerode.createVolume({ Name: name, Labels: { ...labels } });
        own.push(`${name}${rest}`);
      } else own.push(`${kind === 'path' ? copies.placeOf(source) : source}${rest}`);
    }
    hostConfig.Binds = own;
  }

  async #addProfilers(container: GenericContainer): Promise<void> {
    const { engine, profiling } = this.#options;
    if (profiling === undefined) return;
    const { imageName, createOpts, hostConfig } = container as unknown as Inside;
    const attached = await attachToContainer(profiling, engine, {
      member: this.id,
      image: imageName.string,
      variables: parseVariables(createOpts.Env),
      memoryBytes: hostConfig.Memory || undefined,
      pull: () => engine.image.pull(imageName),
    });
    if (attached === undefined) return;
    // `withEnvironment` would list a variable twice.
    const all = { ...parseVariables(createOpts.Env), ...attached.variables };
    createOpts.Env = Object.entries(all).map(([name, value]) => `${name}=${value}`);
    hostConfig.Binds?.push(attached.bind);
  }

  #make(): GenericContainer {
    const { member, service, name, labels, network, redirections, ports, bindAddress, controlGroup } = this.#options;
    const container = this.#definition();
    const given = Object.entries(this.variables()).filter((variable): variable is [string, string] => variable[1] !== undefined);
    container
      .withName(name)
      .withLabels({ ...labels })
      .withNetworkMode(network)
      .withEnvironment(Object.fromEntries(given));
    if (service.command !== undefined)
      container.withCommand([...this.noted(valueFor('command', command, service.command, member))]);
    const { createOpts, hostConfig } = container as unknown as Inside;
    Object.assign(createOpts, {
      // Set the alias directly, because `withNetworkAliases` would also leave the container in the default network.
      NetworkingConfig: {
        EndpointsConfig: { [network]: { Aliases: [member.name], ...(redirections.length > 0 && { Links: redirections }) } },
      },
      ExposedPorts: Object.fromEntries(ports.map(({ inside }) => [`${inside}/tcp`, {}])),
    });
    Object.assign(hostConfig, {
      ...(controlGroup !== undefined && { CgroupParent: controlGroup }),
      PortBindings: portBindings(ports, bindAddress),
    });
    return container;
  }

  /** Returns the Testcontainers container that the service describes, not yet started. @throws LaunchError */
  #definition(): GenericContainer {
    const { member, service } = this.#options;
    if (service.container === undefined)
      return new GenericContainer(service.image as string).withWaitStrategy(READY_BY_ITS_OUTPUT);
    const container: unknown = service.container(member);
    // `instanceof` would fail if the scenario has its own copy of Testcontainers.
    if (typeof (container as GenericContainer | undefined)?.withNetworkMode !== 'function')
      throw new LaunchError(`${this.id}: container must return a container of Testcontainers that has not been started`);
    return container as GenericContainer;
  }
}
