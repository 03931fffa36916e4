// Rewrites the model of a compose file, so that a run neither changes nor removes existing resources. A unique project name is
// not enough: fixed names, external resources and mounts do not depend on the project name.

import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { LaunchError } from '../../running-system.ts';
import { escaped, partsOf, unescaped, withSource } from '../../docker/mount-parts.ts';
import { withTag } from './build-order.ts';
import type { ComposeModel, ComposeResource, ModelService } from './model.ts';
import { addAlias } from './replicas.ts';
import { BUILT_LABEL } from '../../docker/docker-engine.ts';
import type { MountCopies } from '../../docker/mount-copies.ts';
import type { SharedImages } from '../../docker/shared-images.ts';

const BUILD_LABEL = 'windtunnel.built-for';

export interface Isolation {
  /** Project name, unique among all runs. */
  readonly project: string;
  /** Labels for every resource that the run creates. */
  readonly labels: Readonly<Record<string, string>>;
  readonly copies: Pick<MountCopies, 'add' | 'placeOf'>;
  /** Present if built images are shared with other runs. */
  readonly shared?: SharedImages | undefined;
  /** Receives notes on changes that may surprise the user. */
  readonly onNote: (note: string) => void;
}

/**
 * Isolates `model` in place. Returns the service that builds each image, by the image's name and tag in the compose file.
 * @throws LaunchError if a resource cannot be isolated
 */
export async function isolate(model: ComposeModel, isolation: Isolation): Promise<ReadonlyMap<string, string>> {
  const services = Object.entries(model.services ?? {});
  const mounts = services.flatMap(([, { volumes = [] }]) => volumes.map(partsOf));
  const volumes = Object.entries(model.volumes ?? {}).map(([key, volume]) => ({
    key,
    volume: volume ?? {},
    isReadOnly: mounts.every(({ kind, source, isReadOnly }) => isReadOnly || kind !== 'volume' || source !== key),
  }));
  const problems = [
    ...services.flatMap(([name, service]) => serviceProblems(name, service)),
    ...volumes.flatMap(({ key, volume, isReadOnly }) => volumeProblems(key, volume, isReadOnly)),
  ];
  if (problems.length > 0)
    throw new LaunchError(`the compose file could change resources that the run did not create:\n  ${problems.join('\n  ')}`);

  const { copies, labels } = isolation;
  // Skip missing files, so that Compose reports them. Copying a missing file would create an empty folder instead.
  const files = [model.secrets, model.configs]
    .flatMap((some) => Object.values(some ?? {}))
    .filter((each): each is { file: string } => each?.file !== undefined && existsSync(unescaped(each.file)));
  await copies.add([
    ...files.map(({ file }) => ({ source: unescaped(file), isReadOnly: true })),
    ...mounts.filter(({ kind }) => kind === 'path'),
    ...volumes.flatMap(({ volume, isReadOnly }) => boundFolderOf(volume).map((source) => ({ source, isReadOnly }))),
  ]);
  for (const each of files) each.file = escaped(copies.placeOf(unescaped(each.file)));
  model.volumes = Object.fromEntries(volumes.map((each) => [each.key, ownVolume(each, isolation)]));
  const networks = Object.entries({ default: null, ...model.networks });
  model.networks = Object.fromEntries(networks.map(([key, network]) => [key, ownNetwork(key, network ?? {}, isolation)]));
  const builders = renameBuiltImages(services, isolation);
  const newNames = new Map(networks.map(([key, network]) => [oldNameOf(key, network ?? {}), `${isolation.project}_${key}`]));
  for (const [, service] of services) {
    service.labels = { ...service.labels, ...labels };
    dropContainerName(service);
    renameNetworksIn(service, newNames);
    service.volumes = (service.volumes ?? []).map((mount) => {
      const { kind, source } = partsOf(mount);
      return kind === 'path' ? withSource(mount, copies.placeOf(source)) : mount;
    });
  }
  return builders;
}

function serviceProblems(name: string, service: ModelService): string[] {
  const inherited = (service.volumes_from ?? []).filter((from) => from.startsWith('container:') && !from.endsWith(':ro'));
  const shared = (['network_mode', 'pid', 'ipc'] as const).filter((option) => service[option]?.startsWith('container:'));
  return [
    ...inherited.map((from) => `services.${name}.volumes_from may write to the volumes of ${from}: use ':ro', or name a service`),
    ...shared.map((option) => `services.${name}.${option} joins ${service[option]}: use 'service:NAME'`),
    ...(service.provider === undefined
      ? []
      : [`services.${name}.provider creates resources outside the Docker engine: leave it out`]),
  ];
}

function volumeProblems(key: string, volume: ComposeResource, isReadOnly: boolean): string[] {
  const { external, driver = 'local', driver_opts: options } = volume;
  if (external) return [];
  if (driver !== 'local') return [`volumes.${key} has the driver '${driver}', whose data may exist already: remove \`driver\``];
  const isElsewhere = options?.['device'] !== undefined && options['type'] !== 'tmpfs' && boundFolderOf(volume).length === 0;
  return isElsewhere && !isReadOnly
    ? [`volumes.${key} is on ${options['device']}, and a service may write to it: mount it with ':ro', or remove \`driver_opts\``]
    : [];
}

/** Returns the host folder that a volume binds, as a list with one entry or none. */
function boundFolderOf({ driver_opts: { o = '', device } = {} }: ComposeResource): string[] {
  return device !== undefined && /(^|,)r?bind(,|$)/.test(o) ? [unescaped(device)] : [];
}

/** Drops a volume's fixed name, so that Compose derives a name from the project name. An external volume that is only read stays. */
function ownVolume(
  { key, volume, isReadOnly }: { readonly key: string; readonly volume: ComposeResource; readonly isReadOnly: boolean },
  { copies, labels, onNote }: Isolation,
): ComposeResource {
  if (volume.external) {
    if (isReadOnly) return volume;
    onNote(
      `the run has a new, empty volume in place of the external volume '${volume.name ?? key}', to which a service may write. If the services need data in it, create that with --setup`,
    );
    return { labels: { ...labels } };
  }
  const { name: _fixed, ...rest } = volume;
  const [folder] = boundFolderOf(volume);
  return {
    ...rest,
    labels: { ...rest.labels, ...labels },
    ...(folder !== undefined && { driver_opts: { ...rest.driver_opts, device: escaped(copies.placeOf(folder)) } }),
  };
}

/**
 * Gives the run its own network. In a shared network, a service name could resolve to a container that does not belong to the
 * run.
 */
function ownNetwork(key: string, network: ComposeResource, { labels, onNote }: Isolation): ComposeResource {
  const { name = key, external, driver_opts: options = {}, ...rest } = network;
  if (external)
    onNote(
      `the run has a network of its own in place of the external network '${name}', so its services cannot reach other containers on that network. Add any that they need to the compose file`,
    );
  const { 'com.docker.network.bridge.name': _bridge, ...others } = options;
  return { ...rest, driver_opts: others, labels: { ...rest.labels, ...labels } };
}

function oldNameOf(key: string, { name, external }: ComposeResource): string | undefined {
  return name ?? (external ? key : undefined);
}

/**
 * Replaces the old names of networks in the labels, variables and flags that name a network, such as `traefik.docker.network`.
 * A proxy that reads those would otherwise look for the service in a network that it is not in.
 */
function renameNetworksIn(service: ModelService, newNames: ReadonlyMap<string | undefined, string>): void {
  const renamed = (list: string): string => list.replaceAll(/[^,\s]+/g, (name) => newNames.get(name) ?? name);
  for (const entries of [service.labels ?? {}, service.environment ?? {}] as Record<string, unknown>[])
    for (const [key, value] of Object.entries(entries))
      if (/network/i.test(key) && typeof value === 'string') entries[key] = renamed(value);
  const inFlags = (text: string): string => text.replaceAll(/(?<=(?:^|\s)-\S*networks?=)\S+/gi, renamed);
  if (service.command) service.command = Array.isArray(service.command) ? service.command.map(inFlags) : inFlags(service.command);
}

/** Renames built images. Otherwise the build would move the user's tag in `image` to the new image. */
function renameBuiltImages(
  services: readonly (readonly [string, ModelService])[],
  { project, shared }: Isolation,
): Map<string, string> {
  const builders = new Map<string, string>();
  const renamed = new Map<string, string>();
  // The two sides of a gate build from different folders, and must not get each other's images.
  const source = hash('sha256', JSON.stringify(services.map(([, { build }]) => build))).slice(0, 12);
  for (const [at, [name, service]] of services.entries()) {
    if (service.build === undefined) continue;
    const image = shared === undefined ? `${project}:${at}` : `${shared.name}:${source}-${at}`;
    if (service.image !== undefined) renamed.set(withTag(service.image), image);
    for (const tag of [service.image ?? [], service.build.tags ?? []].flat()) builders.set(withTag(tag), name);
    service.image = image;
    if (shared === undefined) service.labels = { ...service.labels, [BUILT_LABEL]: image };
    // The label forces a new image ID. A fully cached build could otherwise return the ID of one of the user's images.
    service.build.labels = { ...service.build.labels, [BUILD_LABEL]: project, ...shared?.labels };
    delete service.build.tags;
    delete service.build.cache_to;
    delete service.pull_policy;
  }
  for (const [, service] of services) {
    const image = service.image === undefined ? undefined : renamed.get(withTag(service.image));
    if (image === undefined) continue;
    service.image = image;
    delete service.pull_policy;
  }
  return builders;
}

/** Replaces `container_name` with a network alias, so that other services still reach the container by that name. */
function dropContainerName(service: ModelService): void {
  const name = service.container_name;
  delete service.container_name;
  if (name !== undefined) addAlias(service, name);
}
