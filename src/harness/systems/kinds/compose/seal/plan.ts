// Decides how a run stays apart from what else runs on the engine's machine, above all from the user's own copy of the project.

import type { ContainerRuntimeClient } from 'testcontainers';
import { partsOf } from '../../../docker/mount-parts.ts';
import { LaunchError } from '../../../running-system.ts';
import { imageFacts } from '../images.ts';
import type { ComposeModel } from '../model.ts';
import type { ServiceOutline } from '../outline.ts';
import type { ReadProject } from '../read-model.ts';
import { findUnfilteredProxy } from './hiding.ts';
import { createHostTest, findMentions } from './host-uses.ts';
import { listNeighbours, type Neighbour } from './neighbours.ts';
import { findUse, planPorts, type PortPlan } from './port-plan.ts';
import { type ProjectSettings, readSettings, type ServiceSetting, toSettings } from './settings.ts';
import { surveyPorts } from './surroundings.ts';

export interface SealPlan extends PortPlan {
  readonly settings: ProjectSettings;
  readonly neighbours: readonly Neighbour[];
  readonly hidesSettings: boolean;
  /** The member for each `container_name`. */
  readonly containerNames: Readonly<Record<string, string>>;
}

/**
 * Plans the seal, and changes nothing.
 * @param movesPorts whether the scenario has `ports: 'free'`
 * @throws LaunchError if the run cannot be kept apart from something that runs
 */
export async function planSeal(
  engine: ContainerRuntimeClient,
  read: ReadProject,
  outline: readonly ServiceOutline[],
  movesPorts: boolean,
): Promise<SealPlan> {
  const { model } = read;
  const written = readSettings(read, outline);
  const settings = await addImageSettings(engine, model, written);
  const neighbours = await listNeighbours(engine, read.directory);
  const ports = planPorts(model, settings, movesPorts, await surveyPorts(engine, model, settings, neighbours));
  refuseNeighbours(model, settings, neighbours);
  const containerNames = outline.flatMap(({ name, members: [member] }) => {
    const container = model.services?.[name]?.container_name;
    return container === undefined || member === undefined ? [] : [[container, member] as const];
  });
  const hidesSettings = findUnfilteredProxy(model, settings) === undefined;
  return { ...ports, settings, neighbours, hidesSettings, containerNames: Object.fromEntries(containerNames) };
}

/** Returns notes on published ports that services may use, and on whose traffic no network fault acts. */
export function describeBypasses(
  { kept, moved, relayed, settings }: PortPlan & Pick<SealPlan, 'settings'>,
  hasLinks: boolean,
): string[] {
  const [all, names] = [[...settings.values()].flat(), [...relayed.values()].flat()];
  const direct = findMentions(all, createHostTest());
  const byRelay = hasLinks ? [] : findMentions(all, (host) => names.includes(host));
  return [...kept.filter((port) => findUse(direct, port)), ...moved.filter((port) => findUse(byRelay, port))].map(
    ({ published, service, target }) =>
      `no network fault acts on what services send to the published port ${published}. To test that traffic, let them connect to ${service}:${target}`,
  );
}

/** @throws LaunchError if a service would share a network, a folder of sockets or its routes with a running container */
export function refuseNeighbours(model: ComposeModel, settings: ProjectSettings, neighbours: readonly Neighbour[]): void {
  for (const name of settings.keys()) {
    const mode = model.services?.[name]?.network_mode ?? 'none';
    if (/^(none|bridge|default)$|:/.test(mode)) continue;
    const other = neighbours.find(
      ({ networks, service, isOfProject }) => networks.includes(mode) && (mode !== 'host' || isOfProject || service === name),
    );
    if (other !== undefined)
      throw new LaunchError(
        `${name} has network_mode: ${mode}, so it would share its addresses with the running container ${other.name}. Stop that container for the run, or remove network_mode`,
      );
  }
  const folder = findSocketFolder(model);
  const twin = neighbours.find(({ isOfProject }) => isOfProject);
  if (folder !== undefined && twin !== undefined)
    throw new LaunchError(
      `services share ${folder}, which the run cannot copy, so they would use the sockets of the running container ${twin.name}. Stop its project for the run, or share a volume instead`,
    );
  const proxy = findUnfilteredProxy(model, settings);
  const other = neighbours.find(({ watchesEngine, isOfProject, service }) => watchesEngine || isOfProject || service === proxy);
  if (proxy !== undefined && other !== undefined)
    throw new LaunchError(
      `${proxy} finds containers without a mount of the engine's socket, so the run cannot keep its routes apart from the running container ${other.name}. Stop that container for the run, or let ${proxy} use a mount of /var/run/docker.sock`,
    );
}

/** Returns a folder such as /run/postgresql, in which one service may make a socket for another. */
function findSocketFolder({ services = {} }: ComposeModel): string | undefined {
  const mounts = Object.values(services).flatMap(({ volumes = [] }) => volumes.map(partsOf));
  const folders = mounts.filter(({ source }) => /^(\/var)?\/run\/(?!(dbus|udev|systemd)$)[\w-]+$/.test(source));
  return folders.find((one) => !one.isReadOnly && folders.some((other) => other !== one && other.source === one.source))?.source;
}

/** Adds the variables and the command of each image that the engine has, unless the service replaces them. */
async function addImageSettings(
  engine: ContainerRuntimeClient,
  { services = {} }: ComposeModel,
  settings: ProjectSettings,
): Promise<ProjectSettings> {
  const all = [...settings].map(async ([name, own]): Promise<[string, ServiceSetting[]]> => {
    const { image, build } = services[name] ?? {};
    const config = image === undefined || build !== undefined ? undefined : (await imageFacts(engine, image))?.Config;
    const inherited = [
      ...(config?.Env ?? []).flatMap((entry) =>
        toSettings('variable', { [entry.replace(/=.*/s, '')]: entry.replace(/.*?=/, '') }),
      ),
      ...toSettings('command', { command: config?.Cmd, entrypoint: config?.Entrypoint }),
    ];
    return [name, [...own, ...inherited.filter((setting) => !own.some((other) => other.name === setting.name))]];
  });
  return new Map(await Promise.all(all));
}
