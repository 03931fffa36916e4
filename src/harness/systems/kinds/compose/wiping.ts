// Finds the volumes that a wipe deletes.

import { lstatSync } from 'node:fs';
import type { ContainerRuntimeClient } from 'testcontainers';
import { LaunchError } from '../../running-system.ts';
import type { ServiceContainer } from './container.ts';

/**
 * Returns the names of the volumes that a container writes to. The volumes are safe to delete, because `isolate` has given this
 * run its own.
 * @throws LaunchError if the container also writes to a place that a wipe cannot empty
 */
export async function ownVolumes(engine: ContainerRuntimeClient, { member, created }: ServiceContainer): Promise<string[]> {
  const { dockerode } = engine.container;
  const refuse = (place: string, why: string): never => {
    throw new LaunchError(`${member} cannot be wiped: its data in ${place} would stay, because ${why}`);
  };
  const all = await dockerode.listContainers({ all: true });
  if (all.some(({ HostConfig: { NetworkMode: mode } }) => mode === `container:${created.Id}`))
    throw new LaunchError(
      `${member} cannot be wiped: another service uses the network of its container. Use the fault crash instead`,
    );
  const volumes: string[] = [];
  for (const { Type: type, Name: name, Source: source, Destination: place } of created.Mounts.filter(({ RW }) => RW)) {
    const isFolder = lstatSync(source, { throwIfNoEntry: false })?.isDirectory() ?? true;
    if (type === 'bind' && isFolder) refuse(place, 'that is a mounted folder. Mount it read-only, or mount a volume');
    if (type !== 'volume' || name === undefined) continue;
    const users = all.filter(({ Mounts: mounts }) => mounts.some((mount) => mount.Name === name));
    if (users.length > 1) refuse(place, 'another container has that volume too. Give the service a volume of its own');
    const { Options: options } = await dockerode.getVolume(name).inspect();
    if (options?.['device'] !== undefined && options['type'] !== 'tmpfs')
      refuse(place, "that volume is bound to a folder of the host. Remove the volume's `driver_opts`");
    volumes.push(name);
  }
  return volumes;
}
