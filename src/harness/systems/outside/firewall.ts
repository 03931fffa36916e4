// A helper container that runs `nft` in the network of a member's container. The member itself gets no capability.

import { randomBytes } from 'node:crypto';
import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../runtime/clock.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import { ContainerHandle, READY_BY_ITS_OUTPUT } from '../docker/container-handle.ts';
import { controlGroupOf, labelsOf } from '../docker/docker-engine.ts';
import { NOT_EXPOSED } from '../docker/hidden-settings.ts';
import { makeEmptyImage } from '../docker/switch-container.ts';
import { type CopiedFile, toolFiles } from '../docker/switch-files.ts';
import { type FileMount, MountingContainer, planMounts } from '../docker/tool-mounts.ts';
import { readLines } from '../members/output-lines.ts';
import type { End } from '../sockets/socket-tables.ts';
import type { Boundary } from './boundary.ts';
import type { SystemContainers } from './extent.ts';
import { type FirewallListing, LIST_TABLE, parseFirewall, writeFirewall } from './firewall-rules.ts';

const RESPONSE_WITHIN_MS = 30_000;

export interface ContainersInEngine extends SystemContainers {
  readonly engine: ContainerRuntimeClient;
}

export interface FirewallImage {
  readonly name: string;
  /** `nft` and its libraries, unless the image has them. */
  readonly files: readonly CopiedFile[];
  /** Present if those files are mounted, and not copied. */
  readonly mounts?: readonly FileMount[] | undefined;
}

/** The cleanup for `owner` removes the image. @throws if there is no `nft` that the engine could run. */
export async function makeFirewallImage({ engine, owner }: Omit<ContainersInEngine, 'members'>): Promise<FirewallImage> {
  const given = process.env['WINDTUNNEL_SWITCH_IMAGE'];
  if (given) return { name: given, files: [] };
  const files = await toolFiles((await engine.container.dockerode.version()).Arch, ['nft']);
  if (files === undefined) throw new Error('install nftables on Linux, or name an image with nft in WINDTUNNEL_SWITCH_IMAGE');
  return { name: await makeEmptyImage(engine, labelsOf(owner)), files, mounts: await planMounts(engine, files) };
}

/** The rules last as long as the member's network, even if the helper container ends. */
export class Firewall {
  readonly #handle: ContainerHandle;
  readonly #clock: Clock;
  readonly #packets = new Map<string, number>();
  #response: PromiseWithResolvers<string> | undefined;
  #latest: { readonly line: string; readonly listing: FirewallListing } | undefined;
  #failure: Error | undefined;

  /** The cleanup for `owner` removes the helper container. @throws if the engine or its kernel does not allow the rules */
  static async start(
    { engine, owner }: ContainersInEngine,
    image: FirewallImage,
    containerId: string,
    boundary: Boundary,
    clock: Clock,
  ): Promise<Firewall> {
    const name = `${owner}.firewall-${randomBytes(4).toString('hex')}`;
    const container = new FirewallContainer(image, await controlGroupOf(engine))
      .withName(name)
      .withLabels({ ...labelsOf(owner), ...NOT_EXPOSED })
      .withNetworkMode(`container:${containerId}`);
    const handle = await ContainerHandle.start(engine, container, { name, afterwards: 'stays' });
    const firewall = new Firewall(handle, clock);
    // The commands of one line are a transaction, so the kernel takes all rules or none.
    handle.stdin.write(`${writeFirewall(boundary).join('; ')}\n`);
    await firewall.#list();
    return firewall;
  }

  private constructor(handle: ContainerHandle, clock: Clock) {
    this.#handle = handle;
    this.#clock = clock;
    const fail = (reason: string): void => {
      this.#failure ??= new Error(`nft failed: ${reason}`);
      this.#response?.reject(this.#failure);
    };
    handle.stdin.on('error', ({ message }) => fail(message));
    void readLines(handle.stderr, (line) => (line.includes('Error') ? fail(line) : undefined));
    // With GNU readline, nft also repeats its input.
    void readLines(handle.stdout, (line) => (line.startsWith('{') ? this.#response?.resolve(line) : undefined));
    void handle.ended.then(() => fail('it has ended'));
  }

  /** Resolves with the addresses that were refused since the last call. Calls must not overlap. */
  async read(): Promise<End[]> {
    return (await this.#list()).flatMap(({ host, port, packets }) => {
      const before = this.#packets.get(`${host} ${port}`);
      this.#packets.set(`${host} ${port}`, packets);
      return packets === before ? [] : { host, port };
    });
  }

  async #list(): Promise<FirewallListing> {
    if (this.#failure !== undefined) throw this.#failure;
    this.#response = Promise.withResolvers();
    this.#handle.stdin.write(`${LIST_TABLE}\n`);
    const line = await withTimeout(this.#clock, RESPONSE_WITHIN_MS, this.#response.promise, () => {
      throw (this.#failure = new Error('nft did not respond'));
    });
    // The survey reads the table twice for each request, and it seldom changes.
    if (line !== this.#latest?.line) this.#latest = { line, listing: parseFirewall(line) };
    return this.#latest.listing;
  }
}

export class FirewallContainer extends MountingContainer {
  constructor({ name, files, mounts }: FirewallImage, controlGroup: string | undefined) {
    super(name);
    this.withUser('0')
      .withEntrypoint(['nft', '--json', '--interactive'])
      .withEnvironment(files.length === 0 ? {} : { PATH: '/bin', LD_LIBRARY_PATH: '/lib' })
      .withFileMounts(mounts ?? [])
      .withCopyFilesToContainer(mounts === undefined ? [...files] : [])
      .withDroppedCapabilities('ALL')
      .withAddedCapabilities('NET_ADMIN')
      .withWaitStrategy(READY_BY_ITS_OUTPUT);
    Object.assign(this.createOpts, { OpenStdin: true, StdinOnce: true, Healthcheck: { Test: ['NONE'] } });
    Object.assign(this.hostConfig, { LogConfig: { Type: 'none' }, CgroupParent: controlGroup });
  }
}
