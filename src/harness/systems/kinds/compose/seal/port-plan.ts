// Decides how each published port leads to the run's own service, and never to the user's running project. A port either keeps
// its number, and must then be free, or it moves. Members reach a moved port through a relay.

import { LaunchError } from '../../../running-system.ts';
import type { ComposeModel, ModelService } from '../model.ts';
import { type Publication, publicationOf } from '../ports.ts';
import { hasOnlyInternalNetworks, networkOwner, takenPortError } from '../publishing.ts';
import {
  createHostTest,
  findDirectUses,
  findEngineHostNames,
  findMentions,
  type HostTest,
  type HostUse,
  listExtraHosts,
} from './host-uses.ts';
import type { Neighbour } from './neighbours.ts';
import type { ProjectSettings } from './settings.ts';

/** A port of the engine's machine that stands for a service. `published` is one number. */
export interface ProjectPort extends Publication {
  readonly service: string;
  /** Whether the file has this very number. Otherwise it is one of a range, or only the running project publishes it. */
  readonly isFixed: boolean;
  /** Who has the port now, such as 'the container shop-db-1'. */
  readonly holder?: string | undefined;
}

export interface PortSurroundings {
  readonly ports: readonly ProjectPort[];
  readonly isHost: HostTest;
  /** Whether names such as host.docker.internal work without `extra_hosts`, as in Docker Desktop. */
  readonly hasBuiltInNames: boolean;
  /** Whether the engine can lead a name to a relay. Podman cannot. */
  readonly canRelay: boolean;
}

export interface PortPlan {
  readonly kept: readonly ProjectPort[];
  readonly moved: readonly ProjectPort[];
  /** For each service that needs a relay, its names for the engine's machine. */
  readonly relayed: ReadonlyMap<string, readonly string[]>;
}

/** Returns the ports that the file publishes, and those that the running project has besides, as from an override file. */
export function listProjectPorts(
  model: ComposeModel,
  settings: ProjectSettings,
  neighbours: readonly Neighbour[] = [],
): ProjectPort[] {
  const ofFile = [...settings.keys()].flatMap((service) => {
    const own = model.services?.[service] ?? {};
    if (/^(host|none)$/.test(own.network_mode ?? '') || hasOnlyInternalNetworks(model, own)) return [];
    return (own.ports ?? []).map(publicationOf).flatMap((port) => {
      const [first = 0, last = first] = port.published.split('-').map(Number);
      const numbers = first === 0 ? [] : Array.from({ length: last - first + 1 }, (_, at) => String(first + at));
      return numbers.map((published) => ({ ...port, published, service, isFixed: published === port.published }));
    });
  });
  for (const { isOfProject, service = '', ports } of neighbours)
    for (const port of isOfProject && settings.has(service) ? ports : [])
      if (!ofFile.some((other) => isSamePort(port, other))) ofFile.push({ ...port, service, isFixed: false });
  return ofFile;
}

export function isSamePort(one: Publication, other: Publication): boolean {
  const overlap = one.hostIp === other.hostIp || [one, other].some(({ hostIp }) => ['', '0.0.0.0', '::'].includes(hostIp));
  return one.published === other.published && one.protocol === other.protocol && overlap;
}

/**
 * @param movesPorts whether the scenario has `ports: 'free'`
 * @throws LaunchError if a port must keep its number, and is in use
 */
export function planPorts(
  model: ComposeModel,
  settings: ProjectSettings,
  movesPorts: boolean,
  around: PortSurroundings,
): PortPlan {
  const { ports, isHost } = around;
  const kept = new Set(ports.filter(({ isFixed }) => isFixed && !movesPorts));
  for (const { holder, published } of kept) if (holder !== undefined) throw takenPortError(published);

  const all = [...settings.values()].flat();
  // One service may tell such a name to the others, as a broker does.
  const builtIn = around.hasBuiltInNames ? findEngineHostNames(all) : [];
  const isRelayable = (service: string): boolean => around.canRelay && networkOwner(model, service).network_mode === undefined;
  const relayed = new Map<string, string[]>();
  for (const [service, own] of settings) {
    const owner = networkOwner(model, service);
    const names = listHostNames(owner, builtIn, isHost);
    const direct = findDirectUses(owner, own, isHost);
    const byName = names.map((name) => ({ cause: `by the name ${name}`, port: undefined }));
    for (const port of ports) {
      const use = findUse(isRelayable(service) && isRelayable(port.service) ? direct : [...direct, ...byName], port);
      if (use !== undefined && port.holder !== undefined) throw refusal(service, use, port);
      if (use !== undefined && port.isFixed) kept.add(port);
    }
    if (names.length > 0 && isRelayable(service) && owner === model.services?.[service]) relayed.set(service, names);
  }
  const moved = ports.filter((port) => !kept.has(port) && (movesPorts || port.holder !== undefined));
  // With such an engine a relay knows only those of the machine's own ports that the settings name, so it needs a reason.
  const mentions = findMentions(all, (host) => builtIn.includes(host));
  const isNeeded = (port: ProjectPort): boolean =>
    !around.hasBuiltInNames || (port.holder ?? findUse(mentions, port)) !== undefined;
  return { kept: [...kept], moved, relayed: moved.some(isNeeded) ? relayed : new Map() };
}

/** Says why two runs would need the same port even with `ports: 'free'`, as a clause for a sentence. Needs no engine. */
export function findKeptPort(model: ComposeModel, settings: ProjectSettings): string | undefined {
  const around = { ports: listProjectPorts(model, settings), isHost: createHostTest(), hasBuiltInNames: false, canRelay: true };
  const [port] = planPorts(model, settings, true, around).kept;
  return port && `a service may connect through the host's published port ${port.published}, and not through the compose network`;
}

function listHostNames(service: ModelService, builtIn: readonly string[], isHost: HostTest): string[] {
  if (service.network_mode === 'none') return [];
  const entries = listExtraHosts(service);
  return [
    ...new Set(entries.filter(([, address]) => isHost(address)).map(([name]) => name)),
    ...builtIn.filter((name) => !entries.some(([own]) => own === name)),
  ];
}

export function findUse(uses: readonly HostUse[], { published }: ProjectPort): HostUse | undefined {
  return uses.find(({ port }) => port === undefined || port === Number(published));
}

function refusal(caller: string, { cause }: HostUse, { published, service, target, holder }: ProjectPort): LaunchError {
  return new LaunchError(
    `${caller} may connect to the port ${published} of the engine's machine (${cause}), where it would reach ${holder} and not the run's ${service}. Stop ${holder} for the run, or let ${caller} connect to ${service}:${target} in a network of the project`,
  );
}
