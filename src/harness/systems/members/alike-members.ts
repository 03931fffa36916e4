import type { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import { integer, trueOrFalse } from '../../options/options.ts';
import type { RunningSystem } from '../running-system.ts';
import type { LaunchContext, Launched, Offers, SystemAddresses, SystemData, SystemFacts } from '../system-kind.ts';

export interface AlikeMembers extends SystemData {
  /** Number of members, 1 to 9. */
  readonly nodes: number;
  readonly links: boolean;
}

export const LINKED = deferred(
  () =>
    ({
      nodes: integer(1, 9).default(3),
      links: trueOrFalse().default(true),
    }) satisfies z.ZodRawShape,
);

/** Returns the facts of a cluster of identical members n1, n2, and so on. @param service service name shared by all members */
export function alikeMembers({ nodes }: AlikeMembers, service: string): Pick<SystemFacts, 'members' | 'services' | 'elects'> {
  return {
    members: Array.from({ length: nodes }, (_, at) => ({ id: `n${at + 1}`, service, hasRoles: true })),
    services: [],
    elects: true,
  };
}

export function offersOfAlike({ links }: AlikeMembers): Offers {
  return {
    roles: true,
    network:
      links || 'needs links (proxies between the nodes): remove links: false from the system, and --links off from the command',
  };
}

export function launchedWithLinks({ nodes, links }: AlikeMembers, { seed, omitsLinks }: LaunchContext) {
  return {
    nodes,
    links: links && omitsLinks !== true ? { seed } : undefined,
    // Choose ports without the run's seed. Otherwise two runs with the same seed would compete for the same ports.
    random: new Random(freshSeed()),
  };
}

export function launchedAlike(system: RunningSystem, more: Pick<SystemAddresses, 'reads' | 'clientModules'> = {}): Launched {
  const { members } = system;
  return {
    system,
    metrics: members.map(({ id, directHttpEndpoint }) => ({ instance: id, endpoint: directHttpEndpoint })),
    addresses: {
      endpoints: members.map(({ endpoint }) => endpoint),
      httpEndpoints: members.map(({ httpEndpoint }) => httpEndpoint),
      names: members.map(({ id }) => id),
      ...more,
    },
  };
}
