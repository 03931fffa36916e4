// Rewrites the model of a compose file, so that the members' names for one another lead to link containers.

import { isIPv4 } from 'node:net';
import type { LinkNetwork } from '../../docker/links/link-container.ts';
import { linkAlias, redirections } from '../../docker/links/link-names.ts';
import { type ComposeModel, type ModelService, mountsEngineSocket } from './model.ts';

/**
 * Changes `model`, in which each member has a service of its own. Jobs keep their direct connections.
 * @param project the name of the Compose project, with which the names of its networks begin
 * @param targets the members that each member reaches through links. Default: all others.
 * @returns the networks of each member's link container
 */
export function leadToLinks(
  model: ComposeModel,
  members: readonly string[],
  project: string,
  targets?: ReadonlyMap<string, readonly string[]>,
): Map<string, LinkNetwork[]> {
  const services = Object.entries(model.services ?? {});
  const linked = services.filter(([name, { network_mode: mode }]) => members.includes(name) && mode === undefined);
  for (const [caller, service] of linked) {
    const others = linked.filter(([name]) => name !== caller && (targets === undefined || targets.get(caller)?.includes(name)));
    const names = networksOf(service).flatMap((key) => others.flatMap(([name, other]) => namesIn(key, name, other)));
    // An entry of `links` would take the name back. Its only other meaning is the order of the start.
    const links = (service.links ?? []).map((link) => link.split(':') as [string, string?]);
    const { own = [], kept = [] } = Object.groupBy(links, ([target]) =>
      others.some(([name]) => name === target) ? 'own' : 'kept',
    );
    for (const [target] of own) service.depends_on = { [target]: { condition: 'service_started' }, ...service.depends_on };
    service.links = kept.map((link) => link.join(':'));
    const entries = [
      ...names.filter((name) => !own.some(([, alias]) => alias === name)).flatMap((name) => redirections(name)),
      ...own.flatMap(([target, alias = target]) => redirections(alias, target)),
    ];
    service.external_links = [...new Set([...(service.external_links ?? []), ...entries])];
  }
  return new Map(
    linked.map(([name, service], at) => [
      name,
      networksOf(service).map((key) => ({
        name: `${project}_${key}`,
        aliases: [...new Set(namesIn(key, name, service).map(linkAlias))],
        address: spareAddresses(model, key, linked.length)[at],
      })),
    ]),
  );
}

/** Whether services may connect to one another's IP addresses. Such connections pass no link. */
export function mayConnectByAddress({ services = {} }: ComposeModel): boolean {
  return Object.values(services).some(
    (service) =>
      mountsEngineSocket(service) || Object.values(service.networks ?? {}).some((own) => own?.ipv4_address !== undefined),
  );
}

export function networksOf({ networks }: ModelService): string[] {
  return Object.keys(networks ?? { default: null });
}

/** Returns the host names of a member in one network. */
function namesIn(network: string, member: string, service: ModelService): string[] {
  if (!networksOf(service).includes(network)) return [];
  return [member, ...(service.networks?.[network]?.aliases ?? []), ...(service.hostname === undefined ? [] : [service.hostname])];
}

/**
 * Returns the highest free addresses of a network in which services have fixed addresses. Link containers start first, so the
 * engine could give them one of those.
 */
export function spareAddresses({ services = {}, networks = {} }: ComposeModel, network: string, count: number): string[] {
  const fixed = Object.values(services).flatMap((service) => service.networks?.[network]?.ipv4_address ?? []);
  const pool = networks[network]?.ipam?.config?.find(({ subnet = '' }) => isIPv4(subnet.replace(/\/.*/, '')));
  if (fixed.length === 0 || pool?.subnet === undefined) return [];
  const [base = '', bits] = pool.subnet.split('/');
  const size = 2 ** (32 - Number(bits));
  const first = base.split('.').reduce((number, byte) => 256 * number + Number(byte), 0);
  const taken = [...fixed, pool.gateway];
  return Array.from({ length: Math.min(count + taken.length, size - 3) }, (_, at) => first + size - 2 - at)
    .map((number) => [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.'))
    .filter((address) => !taken.includes(address));
}
