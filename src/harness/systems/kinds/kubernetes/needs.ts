// Works out which permissions a scenario needs in a cluster.

import type { Permission } from './api/permissions.ts';
import type { Member } from '../../running-system.ts';
import type { IntendedFault } from '../../system-kind.ts';
import type { ValidKubernetes } from './options.ts';

export const LOGS: Permission = { verb: 'get', resource: 'pods/log', purpose: "the members' logs" };

/** Returns the permissions without which the scenario cannot run. */
export function permissionsFor({ services }: ValidKubernetes, faults: readonly IntendedFault[]): Permission[] {
  const each = (verbs: readonly string[], resource: string, purposes: readonly string[], group = ''): Permission[] =>
    purposes.length === 0 ? [] : verbs.map((verb) => ({ verb, resource, group, purpose: [...new Set(purposes)].join(' and ') }));
  const kinds = (some: readonly IntendedFault[]) => some.map(({ kind }) => `the fault ${kind}`);
  const scraped = Object.keys(services).filter((name) => services[name]?.metrics !== undefined);
  return [
    ...each(['list', 'watch'], 'pods', ['following the members']),
    ...each(
      ['get'],
      'pods/proxy',
      scraped.map((name) => `the metrics of ${name}`),
    ),
    ...each(['delete'], 'pods', kinds(faults.filter(endsMembers))),
    ...each(['list', 'get', 'create', 'delete'], 'networkchaos', kinds(faults.filter(needsChaosMesh)), 'chaos-mesh.org'),
  ];
}

export function needsChaosMesh({ needs }: IntendedFault): boolean {
  return needs.includes('disconnecting') || needs.includes('packetDelay');
}

/**
 * Whether a fault may crash a member. Every fault that needs the part `processes` may crash a member, except `restart`, which
 * shuts the member down cleanly.
 */
export function mayCrash(fault: IntendedFault): boolean {
  return endsMembers(fault) && fault.kind !== 'restart';
}

/** The members that a fault names. Undefined if the fault chooses its members only when it begins. */
export function namedVictims({ target }: IntendedFault, members: readonly Omit<Member, 'hasRoles'>[]): string[] | undefined {
  const named = members.filter(({ id, service }) => [id, service, 'all'].includes(target ?? ''));
  return named.length === 0 ? undefined : named.map(({ id }) => id);
}

function endsMembers({ needs }: IntendedFault): boolean {
  return needs.includes('processes');
}
