// Connects to the Docker engine, and finds resources that the harness left in it.

import { hostname } from 'node:os';
import { type ContainerRuntimeClient, getContainerRuntimeClient, ImageName } from 'testcontainers';
import { systemClock } from '../../../runtime/clock.ts';
import { isRunning, processNamespace, startTimeOf } from '../../../runtime/process-identity.ts';
import { LaunchError } from '../running-system.ts';
import { chooseEngine, passEngineOn } from './engine-choice.ts';
import { removeNetwork } from './engine-place.ts';

/** Label on every Docker resource that the harness creates. Holds the id of the system. */
const SYSTEM_LABEL = 'windtunnel.cluster';
/** Label on every Docker resource that the harness creates. Names the process that owns it and will remove it. */
export const HARNESS_LABEL = 'windtunnel.harness';
/** Label on every image that the Dockerfile builds, including its build stage. */
const IMAGE_LABEL = 'windtunnel.image';

/** Label on a container whose image was built for its run alone. Holds the image's name. */
export const BUILT_LABEL = 'windtunnel.built';

/** Value of `IMAGE_LABEL` on the build stage. The final image has another value. */
const BUILD_STAGE = 'build';

const LONGEST_BUILD_MS = 15 * 60_000;

/** Matches the image names that `imageOfCheckout` creates. */
const BUILT_HERE = /^windtunnel:[0-9a-f]{12}$/;

/** Image of Ryuk, the Testcontainers helper that removes the containers of a process that has died. */
const RYUK = 'testcontainers/ryuk:0.14.0';

/**
 * Connects to the engine that `docker` would use, or else to an engine that Testcontainers finds. Records the choice in the
 * environment, so that child processes use the same engine.
 * @throws LaunchError if the engine does not respond
 */
export async function dockerEngine(): Promise<ContainerRuntimeClient> {
  const ryuk = process.env['RYUK_CONTAINER_IMAGE'] ?? RYUK;
  // Testcontainers fails if Ryuk's image is missing, so disable Ryuk until the image is found below.
  process.env['TESTCONTAINERS_RYUK_DISABLED'] ??= 'true';
  await chooseEngine();
  let engine: ContainerRuntimeClient;
  try {
    engine = await getContainerRuntimeClient();
  } catch (error) {
    throw new LaunchError(
      'no Docker engine responds: start one (on Debian: apt-get install docker.io, then dockerd), or say where it is with DOCKER_HOST',
      { cause: error },
    );
  }
  passEngineOn(engine);
  if (!chosenByUser && (await engine.image.exists(ImageName.fromString(ryuk))))
    process.env['TESTCONTAINERS_RYUK_DISABLED'] = 'false';
  return engine;
}

/**
 * Returns the parent cgroup for the harness's containers. Undefined leaves the choice to the engine.
 *
 * The driver "cgroupfs" puts all containers into one group with the CPU share of a single process, so all members together would
 * get as much as the harness alone. On two busy cores that meant a median of 89 ms and 11 to 29 % failed operations, against 33
 * ms and no failures with a group for each container. The driver "systemd" weighs all containers against all user processes, and
 * does not accept a path as the parent group.
 */
export async function controlGroupOf({ container: { dockerode } }: ContainerRuntimeClient): Promise<string | undefined> {
  const { CgroupDriver: driver } = (await dockerode.info()) as { CgroupDriver?: string };
  return driver === 'cgroupfs' ? '/' : undefined;
}

export async function isPodman({ container: { dockerode } }: ContainerRuntimeClient): Promise<boolean> {
  return /podman/i.test(JSON.stringify((await dockerode.version()).Components ?? ''));
}

const chosenByUser = process.env['TESTCONTAINERS_RYUK_DISABLED'] !== undefined;

export function labelsOf(systemId: string): Record<string, string> {
  return { [SYSTEM_LABEL]: systemId, [HARNESS_LABEL]: thisHarness() };
}

export interface Leftover {
  readonly kind: 'container' | 'network' | 'volume' | 'image';
  readonly name: string;
  /** Id of a container's image. */
  readonly image?: string;
  remove(): Promise<void>;
}

/**
 * Returns the images of other versions of this checkout, except any that a running build may need. The list includes the images
 * of leftover containers, so remove those containers (see `leftovers`) first.
 */
export async function oldImages(
  { container: { dockerode } }: ContainerRuntimeClient,
  current: string | undefined,
): Promise<Leftover[]> {
  const [images, containers] = await Promise.all([
    dockerode.listImages({ filters: { label: [IMAGE_LABEL] } }),
    dockerode.listContainers({ all: true }),
  ]);
  return images
    .filter(({ Id: id, RepoTags: tags, Created: createdS }) => {
      const names = (tags ?? []).filter((tag) => tag !== '<none>:<none>');
      return (
        (names.length > 0 || isOlderThanBuilds(createdS)) &&
        names.every((name) => BUILT_HERE.test(name) && name !== current) &&
        !containers.some((each) => each.ImageID === id && !isLeft(each))
      );
    })
    .map(({ Id: id, RepoTags: tags }) => ({
      kind: 'image',
      name: tags?.find((tag) => BUILT_HERE.test(tag)) ?? id.slice('sha256:'.length, 19),
      remove: async () => {
        await dockerode.getImage(id).remove({ force: true });
      },
    }));
}

/** Returns the resources left by dead harness processes and failed builds, in a safe order for removal. */
export function leftovers(engine: ContainerRuntimeClient): Promise<Leftover[]> {
  return labelled(engine, isOfGone, isLeft);
}

/** Returns the resources that have the labels that `labelsOf(systemId)` gives in this process. */
export function madeFor(engine: ContainerRuntimeClient, systemId: string): Promise<Leftover[]> {
  const own = Object.entries(labelsOf(systemId));
  return labelled(engine, (labels) => own.every(([name, value]) => labels?.[name] === value));
}

/** Returns the resources of a system with a unique ID, whichever process created them. */
export function madeByOwner(engine: ContainerRuntimeClient, systemId: string): Promise<Leftover[]> {
  return labelled(engine, (labels) => labels?.[SYSTEM_LABEL] === systemId);
}

/** Returns the resources that one harness process created. @param harness the result of its `thisHarness()` */
export function madeBy(engine: ContainerRuntimeClient, harness: string): Promise<Leftover[]> {
  return labelled(engine, (labels) => labels?.[HARNESS_LABEL] === harness);
}

async function labelled(
  engine: ContainerRuntimeClient,
  isMeant: (labels: Readonly<Record<string, string>> | undefined) => boolean,
  isMeantContainer = ({ Labels: labels }: ContainerInfo): boolean => isMeant(labels),
): Promise<Leftover[]> {
  const { dockerode } = engine.container;
  const filters = { label: [HARNESS_LABEL] };
  const [containers, networks, { Volumes: volumes }, images] = await Promise.all([
    dockerode.listContainers({ all: true }),
    dockerode.listNetworks({ filters }),
    dockerode.listVolumes({ filters }),
    dockerode.listImages({ filters }),
  ]);
  const meant = containers.filter(isMeantContainer);
  const built = new Set(meant.flatMap(({ Labels: labels }) => labels[BUILT_LABEL] ?? []));
  const found = [
    ...meant.map(({ Id: id, ImageID: image, Names: [name = id] }) => ({
      kind: 'container' as const,
      image,
      name: name.replace(/^\//, ''),
      remove: () => dockerode.getContainer(id).remove({ force: true, v: true }),
    })),
    ...networks
      .filter(({ Labels: labels }) => isMeant(labels))
      .map(({ Id: id, Name: name }) => ({ kind: 'network' as const, name, remove: () => removeNetwork(engine, id) })),
    ...volumes
      .filter(({ Labels: labels }) => isMeant(labels))
      .map(({ Name: name }) => ({ kind: 'volume' as const, name, remove: () => dockerode.getVolume(name).remove() })),
    // Remove the image by name, not by ID, because one of the user's images may have the same ID. The layers stay as cache for
    // later builds.
    ...[...built].map((name) => ({
      kind: 'image' as const,
      name,
      remove: () => dockerode.getImage(name).remove({ noprune: true }),
    })),
    // These images outlive their containers. Newer ones come first, because they may be built on older ones.
    ...images
      .filter(({ Labels: labels }) => isMeant(labels))
      .toSorted((a, b) => b.Created - a.Created)
      .flatMap(({ RepoTags: tags }) => (tags ?? []).filter((tag) => tag !== '<none>:<none>'))
      .map((name) => ({ kind: 'image' as const, name, remove: () => dockerode.getImage(name).remove() })),
  ];
  return found.map(({ remove, ...same }) => ({
    ...same,
    remove: async () => {
      await remove();
    },
  }));
}

type ContainerInfo = Awaited<ReturnType<ContainerRuntimeClient['container']['dockerode']['listContainers']>>[number];

/** Whether a container belongs to a dead harness or a failed build. */
function isLeft({ Labels: labels, State: state, Created: createdS }: ContainerInfo): boolean {
  const isOfBuild = labels[IMAGE_LABEL] === BUILD_STAGE && state === 'exited' && isOlderThanBuilds(createdS);
  return isOfBuild || isOfGone(labels);
}

/**
 * Whether something is so old that no running image build can still need it.
 * @param createdS wall time of its creation, in seconds
 */
function isOlderThanBuilds(createdS: number): boolean {
  return systemClock.wallTime() - createdS * 1_000 > LONGEST_BUILD_MS;
}

function isOfGone(labels: Readonly<Record<string, string>> | undefined): boolean {
  const harness = labels?.[HARNESS_LABEL];
  return harness !== undefined && isGone(harness);
}

/** Identifies this harness process. Includes the start time, because process IDs are reused. */
export function thisHarness(): string {
  return [hostname(), process.pid, startTimeOf(process.pid) ?? 0, processNamespace()].join('/');
}

/**
 * Whether a harness process has exited. A process on another host or in another PID namespace cannot be checked, and counts as
 * running.
 */
function isGone(harness: string): boolean {
  const [host, pid, start, namespace = processNamespace()] = harness.split('/');
  return host === hostname() && namespace === processNamespace() && !isRunning(Number(pid), Number(start));
}
