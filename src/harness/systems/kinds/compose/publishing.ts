// Gives members addresses that the harness can reach, and that stay the same after a crash. Otherwise the engine would choose a
// new port at each start.

import { known } from '../../../../runtime/assert.ts';
import { type EnginePlace, hostOfPublished } from '../../docker/engine-place.ts';
import { LaunchError } from '../../running-system.ts';
import { networksOf } from './linking.ts';
import type { ComposeModel, ModelService } from './model.ts';
import { isFixed, type Publication, publicationOf, publishedTcp, shortForm } from './ports.ts';

export const START_FAILURE = 'the Docker engine could not start the services';

/**
 * Publishes the port `target` of a member in `model`, and returns the published port, which the harness reaches at `place.host`.
 * Returns undefined if the member has no network.
 * @param freePorts unused ports; the chosen one is removed from the list
 */
export function publish(
  model: ComposeModel,
  member: string,
  target: number,
  place: EnginePlace,
  freePorts: number[],
): number | undefined {
  const owner = networkOwner(model, member);
  if (owner.network_mode === 'none') return undefined;
  if (owner.network_mode === 'host') return target;
  const given = publishedTcp(owner).find(
    (port) => port.target === target && isFixed(port) && hostOfPublished(place, port.hostIp) === place.host,
  );
  if (given !== undefined) return Number(given.published);
  const port = known(freePorts.pop(), 'there is a free port for each');
  owner.ports = [
    ...(owner.ports ?? []),
    shortForm({ hostIp: place.bindAddress, published: String(port), target, protocol: 'tcp' }),
  ];
  return port;
}

/** The service whose network a member uses: itself, unless it has `network_mode: service:NAME`. */
export function networkOwner({ services = {} }: ComposeModel, member: string): ModelService {
  const own = known(services[member], `the model has ${member}`);
  const [, other] = /^service:(.+)/.exec(own.network_mode ?? '') ?? [];
  return other === undefined || services[other] === undefined ? own : networkOwner({ services }, other);
}

/**
 * Gives an extra network, without NAT, to each service that has only internal networks. Without that network, the engine would
 * publish none of the service's ports. Changes `model`.
 */
export function openInternalNetworks({ services = {}, networks = {} }: ComposeModel): void {
  for (const service of Object.values(services)) {
    if (!hasOnlyInternalNetworks({ networks }, service)) continue;
    const keys = networksOf(service);
    const twin = `${keys[0]}-windtunnel`;
    networks[twin] = {
      driver_opts: { 'com.docker.network.bridge.enable_ip_masquerade': 'false' },
      labels: networks[keys[0] ?? '']?.labels ?? {},
    };
    service.networks = { ...(service.networks ?? { default: null }), [twin]: null };
    // Drop the compose file's published ports. They had no effect on internal networks, and the new network must not open them.
    delete service.ports;
  }
}

export function hasOnlyInternalNetworks({ networks = {} }: ComposeModel, service: ModelService): boolean {
  return service.network_mode === undefined && networksOf(service).every((key) => networks[key]?.internal === true);
}

/** Removes the file's published ports that another project could hold, except `kept`. The run then publishes free ones. Changes `model`. */
export function dropFixedPorts({ services = {} }: ComposeModel, kept: readonly Publication[]): void {
  const stays = new Set(['', ...kept.map(({ published }) => published)]);
  for (const service of Object.values(services))
    if (service.ports) service.ports = service.ports.filter((port) => stays.has(publicationOf(port).published));
}

/** Returns the ports of the engine's machine that the file names. Call it before `publish` adds the run's own. */
export function listFixedPorts({ services = {} }: ComposeModel): string[] {
  return Object.values(services).flatMap(({ ports = [] }) =>
    ports
      .map(publicationOf)
      .filter(isFixed)
      .map(({ published }) => published),
  );
}

/**
 * Rethrows the error of a start, with advice if one of the file's fixed ports is in use. Such a port cannot be replaced, because
 * its clients would reach the other program. If the run or the engine chose the port, the unchanged error leads to another launch.
 */
export function explainTakenPort(error: Error, fixedPorts: readonly string[]): never {
  const [, port] =
    /:(\d+)(?::[\d.]+:\d+\/\w+)?(?: failed|: bind)?: (?:port is already allocated|address already in use)/.exec(error.message) ??
    [];
  const isOfStart = ['Docker Compose', START_FAILURE].some((subject) => error.message.startsWith(subject));
  throw port !== undefined && isOfStart && fixedPorts.includes(port) ? takenPortError(port, { cause: error }) : error;
}

export function takenPortError(port: string, options?: ErrorOptions): LaunchError {
  return new LaunchError(
    `the port ${port}, which the compose file publishes, is in use, perhaps by a running project of the same file. Give compose() the option { ports: 'free' }, stop that project, or load it with external({...})`,
    options,
  );
}
