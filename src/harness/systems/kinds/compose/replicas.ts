// Gives each member a service of its own in the model, so that the member can have its own ports and variables. Other services
// still reach all replicas by the name of their service.

import { type ComposeModel, type ModelService, sharedWith } from './model.ts';
import type { ServiceOutline } from './outline.ts';
import { isFixed, publicationOf, shortForm } from './ports.ts';

/** Replaces each service of `model` with one service for each member, named after that member. */
export function splitReplicas(model: ComposeModel, outline: readonly ServiceOutline[]): void {
  const membersOf = (service: string): readonly string[] => outline.find(({ name }) => name === service)?.members ?? [service];
  model.services = Object.fromEntries(
    outline.flatMap(({ name, members }) =>
      members.map((member, at) => {
        const service = structuredClone(model.services?.[name] ?? {});
        delete service.scale;
        delete service.deploy?.replicas;
        if (member !== name) addAlias(service, name);
        // Only one container can bind a fixed host port, so only the first replica keeps such ports.
        if (service.ports)
          service.ports = service.ports
            .map(publicationOf)
            .filter((port) => at === 0 || !isFixed(port))
            .map(shortForm);
        referToMembers(service, membersOf);
        return [member, service];
      }),
    ),
  );
}

/** Makes a service known by another host name in all its networks. */
export function addAlias(service: ModelService, alias: string): void {
  if (service.network_mode !== undefined) return;
  const networks = Object.entries(service.networks ?? { default: null });
  service.networks = Object.fromEntries(
    networks.map(([key, own]) => [key, { ...own, aliases: [...new Set([...(own?.aliases ?? []), alias])] }]),
  );
}

/**
 * Replaces references to services with references to their members. An option that takes a single container gets the first
 * member, as in Compose.
 */
function referToMembers(service: ModelService, membersOf: (service: string) => readonly string[]): void {
  const first = (name: string): string => membersOf(name)[0] ?? name;
  if (service.depends_on)
    service.depends_on = Object.fromEntries(
      Object.entries(service.depends_on).flatMap(([name, how]) => membersOf(name).map((member) => [member, how])),
    );
  if (service.links)
    service.links = service.links.flatMap((link) => {
      const [name = '', alias = name] = link.split(':');
      return membersOf(name).map((member) => `${member}:${alias}`);
    });
  if (service.volumes_from)
    service.volumes_from = service.volumes_from.map((from) =>
      from.startsWith('container:') ? from : from.replace(/^(?:service:)?([^:]+)/, (_, name: string) => first(name)),
    );
  for (const { option, other } of sharedWith(service)) service[option] = `service:${first(other)}`;
}
