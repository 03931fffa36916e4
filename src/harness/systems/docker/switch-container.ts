// Starts the helper container of the switch, which applies network faults to the members' packets. Only this container needs the
// network tools and extra capabilities.

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { ContainerRuntimeClient } from 'testcontainers';
import { PACKAGE_ROOT, SOURCE_FOLDER } from '../../../runtime/package-files.ts';
import { ContainerHandle, READY_BY_ITS_OUTPUT } from './container-handle.ts';
import { BUILT_LABEL, controlGroupOf } from './docker-engine.ts';
import { enginePlace } from './engine-place.ts';
import { NOT_EXPOSED } from './hidden-settings.ts';
import { type CopiedFile, programFiles, SWITCH_FOLDER, SWITCH_PROGRAM, toolFiles } from './switch-files.ts';
import { undefinedIfMissing } from './switch-wiring.ts';
import { type FileMount, MountingContainer, planMounts } from './tool-mounts.ts';

export interface SwitchContainerPlan {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Container ports to publish. The engine chooses the host ports. */
  readonly ports: readonly number[];
}

/** Image to use if this machine's own tools cannot be copied into the container. */
export const DEFAULT_IMAGE = 'node:26-bookworm-slim';

const INSTALL_AND_RUN = `{ command -v nft && command -v tc; } >/dev/null ||
  { apt-get update && apt-get install -y --no-install-recommends nftables iproute2; } </dev/null >&2 ||
  { echo 'the image lacks nftables or iproute2, and apt-get could not install them' >&2; exit 1; }
exec node "$0"`;

/** The program's files, for mounting. The manifest tells Node that they are modules. */
const PROGRAM_FOLDER: readonly CopiedFile[] = [
  { source: SOURCE_FOLDER, target: SWITCH_FOLDER, mode: 0o755 },
  { source: join(PACKAGE_ROOT, 'package.json'), target: '/package.json', mode: 0o644 },
];

/** A tar archive without files. */
const EMPTY_ARCHIVE = Buffer.alloc(1_024);

/** Starts the switch's container, and resolves when it runs. The cleanup by `labels` also removes its image. */
export async function startSwitchContainer(engine: ContainerRuntimeClient, plan: SwitchContainerPlan): Promise<ContainerHandle> {
  const { dockerode } = engine.container;
  const given = process.env['WINDTUNNEL_SWITCH_IMAGE'] || undefined;
  const tools = given === undefined ? await toolFiles((await dockerode.version()).Arch) : undefined;
  const image = tools === undefined ? (given ?? DEFAULT_IMAGE) : await makeEmptyImage(engine);
  const [{ bindAddress }, controlGroup] = await Promise.all([enginePlace(engine), controlGroupOf(engine)]);
  const start = (mounts?: readonly FileMount[]): Promise<ContainerHandle> => {
    const container = new SwitchContainer(image, tools, { ...plan, bindAddress, controlGroup, mounts });
    return ContainerHandle.start(engine, container, { name: plan.name, afterwards: 'stays' });
  };
  const startWithCopies = async (): Promise<ContainerHandle> => {
    await dockerode.getContainer(plan.name).remove({ force: true }).catch(undefinedIfMissing);
    return start();
  };
  try {
    const mounts = tools && (await planMounts(engine, [...tools, ...PROGRAM_FOLDER]));
    return await (mounts === undefined ? start() : start(mounts).catch(startWithCopies));
  } catch (error) {
    // Remove the image here, because the later cleanup finds images only through their containers. If the container was created
    // after all, the engine refuses to remove the image, and the cleanup removes both container and image.
    if (tools !== undefined)
      await dockerode
        .getImage(image)
        .remove()
        .catch(() => {});
    throw error;
  }
}

export async function makeEmptyImage(
  { container: { dockerode } }: ContainerRuntimeClient,
  labels: Readonly<Record<string, string>> = {},
): Promise<string> {
  // The tag is part of `repo`, because Podman ignores a separate tag.
  const repo = `windtunnel-switch:${randomBytes(6).toString('hex')}`;
  const pairs = Object.entries(labels).map(([label, value]) => `${label}=${JSON.stringify(value)}`);
  const options = { repo, ...(pairs.length > 0 && { changes: `LABEL ${pairs.join(' ')}` }) };
  const progress = (await dockerode.importImage(Readable.from([EMPTY_ARCHIVE]), options)) as Readable;
  await finished(progress.resume());
  return repo;
}

interface Setting extends SwitchContainerPlan {
  readonly bindAddress: string;
  readonly controlGroup: string | undefined;
  /** Present if the tools and the program are mounted, and not copied. */
  readonly mounts: readonly FileMount[] | undefined;
}

class SwitchContainer extends MountingContainer {
  constructor(
    image: string,
    tools: readonly CopiedFile[] | undefined,
    { name, labels, ports, bindAddress, controlGroup, mounts }: Setting,
  ) {
    super(image);
    this.withName(name)
      .withLabels({ ...labels, ...NOT_EXPOSED, ...(tools !== undefined && { [BUILT_LABEL]: image }) })
      .withUser('0')
      .withEntrypoint(['/bin/sh', '-c', INSTALL_AND_RUN, SWITCH_PROGRAM])
      .withEnvironment(tools === undefined ? {} : { PATH: '/bin', LD_LIBRARY_PATH: '/lib' })
      // Needed to enter and change the network namespaces of other users' processes.
      .withAddedCapabilities('NET_ADMIN', 'SYS_ADMIN', 'SYS_PTRACE')
      .withWaitStrategy(READY_BY_ITS_OUTPUT);
    if (mounts === undefined) {
      this.withCopyFilesToContainer([...programFiles(), ...(tools ?? [])]);
      this.withCopyContentToContainer([{ content: '{ "type": "module" }', target: `${SWITCH_FOLDER}/package.json` }]);
    } else this.withFileMounts(mounts);
    // Only entrances and apt-get need a network.
    if (ports.length === 0 && tools !== undefined) this.withNetworkMode('none');
    Object.assign(this.createOpts, {
      // The engine closes the container's stdin when the harness disconnects for any reason. The switch then exits.
      OpenStdin: true,
      StdinOnce: true,
      Healthcheck: { Test: ['NONE'] },
      ExposedPorts: Object.fromEntries(ports.map((port) => [`${port}/tcp`, {}])),
    });
    Object.assign(this.hostConfig, {
      PidMode: 'host',
      UsernsMode: 'host',
      SecurityOpt: ['apparmor=unconfined', 'label=disable'],
      // The container prints only replies to commands, which need no log.
      LogConfig: { Type: 'none' },
      ...(controlGroup !== undefined && { CgroupParent: controlGroup }),
      PortBindings: Object.fromEntries(ports.map((port) => [`${port}/tcp`, [{ HostIp: bindAddress, HostPort: '' }]])),
    });
  }
}
