// Gives members addresses that the harness can reach, and that stay the same after a crash. Otherwise the engine would choose a
// new port at each start.

import type { ContainerRuntimeClient } from 'testcontainers';
import { known } from '../../../runtime/assert.ts';
import { type EnginePlace, enginePlace, hostOfPublished } from '../docker/engine-place.ts';
import { isFree } from '../members/free-ports.ts';
import { LaunchError } from '../running-system.ts';
import { START_FAILURE } from './container.ts';
import type { ComposeModel, ModelService } from './model.ts';
import { isFixed, publicationOf, publishedTcp, shortForm } from './ports.ts';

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
    const keys = Object.keys(service.networks ?? { default: null });
    if (service.network_mode !== undefined || !keys.every((key) => networks[key]?.internal === true)) continue;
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

/** Removes the file's published ports that another project could hold. The run then publishes free ones. Changes `model`. */
export function dropFixedPorts({ services = {} }: ComposeModel): void {
  for (const service of Object.values(services))
    if (service.ports) service.ports = service.ports.filter((port) => publicationOf(port).published === '');
}

/** Checks the fixed ports before images are built, which may take minutes. The engine finds what this misses. @throws LaunchError */
export async function refuseTakenPorts(
  { services = {}, networks = {} }: ComposeModel,
  engine: ContainerRuntimeClient,
): Promise<void> {
  if ((await enginePlace(engine)).kind !== 'here') return;
  const isReachable = (service: ModelService): boolean =>
    service.network_mode === undefined &&
    Object.keys(service.networks ?? { default: null }).some((key) => networks[key]?.internal !== true);
  const hasMembers = ({ scale, deploy }: ModelService): boolean => (scale ?? deploy?.replicas) !== 0;
  for (const port of Object.values(services).filter(isReachable).filter(hasMembers).flatMap(publishedTcp).filter(isFixed))
    // Only root may listen on a low port, so such a port would seem to be in use.
    if (
      Number(port.published) >= 1_024 &&
      ['', '0.0.0.0', '127.0.0.1'].includes(port.hostIp) &&
      !(await isFree(Number(port.published)))
    )
      throw takenPortError(port.published);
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

function takenPortError(port: string, options?: ErrorOptions): LaunchError {
  return new LaunchError(
    `the port ${port}, which the compose file publishes, is in use, perhaps by a running project of the same file. If the scenario does not connect to that port by its number, give compose() the option { ports: 'free' }. Otherwise stop that project, or load it with external({...})`,
    options,
  );
}
