import type { z } from 'zod';
import { freshSeed, Random } from '../../../runtime/random.ts';
import { integer, trueOrFalse } from '../../options/options.ts';
import type { Lacks, LaunchContext, SystemData, SystemFacts } from '../system-kind.ts';

export interface LinkedNodes extends SystemData {
  /** 1 to 9. */
  readonly nodes: number;
  readonly links: boolean;
}

export const LINKED = {
  nodes: integer(1, 9).default(3),
  links: trueOrFalse().default(true),
} satisfies z.ZodRawShape;

/** @param service service name shared by all nodes */
export function alikeNodes({ nodes }: LinkedNodes, service: string): Pick<SystemFacts, 'members' | 'services'> {
  return {
    members: Array.from({ length: nodes }, (_, at) => ({ id: `n${at + 1}`, service, hasRoles: true })),
    services: [],
  };
}

export function lacksLinks({ links }: LinkedNodes): Lacks {
  return links ? {} : { links: 'needs links: the system must not have links: false, nor the command line --links off' };
}

export function launchedWithLinks({ nodes, links }: LinkedNodes, { seed }: LaunchContext) {
  return {
    nodes,
    links: links ? { seed } : undefined,
    // Ignores the run's seed: a repeated run must not compete for the ports of the first.
    random: new Random(freshSeed()),
  };
}
