// Gives members addresses that the harness can reach, and that stay the same after a crash. Otherwise the engine would choose a
// new port at each start.

import { known } from '../../../runtime/assert.ts';
import { type EnginePlace, hostOfPublished } from '../docker/engine-place.ts';
import type { ComposeModel, ModelService } from './model.ts';
import { isFixed, publishedTcp, shortForm } from './ports.ts';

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
