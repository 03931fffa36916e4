// Tells whether the times of a result went through links, which slow a service that makes many calls.

import { z } from 'zod';
import type { ScenarioResult } from './schema.ts';

const faultList = z.array(z.object({ kind: z.string() })).default([]);

/** The options that chose the network in the versions that did not record `linkUse`. */
const olderOptions = z.object({
  system: z.object({ links: z.boolean().optional(), network: z.string().optional() }).optional(),
  cluster: z.object({ links: z.boolean().optional() }).optional(),
  faults: faultList,
  nemesis: z.object({ mix: faultList }).optional(),
  recordDetails: z.boolean().optional(),
});

/** The faults of those versions that left the network of containers as it was. */
const MEMBER_FAULTS: ReadonlySet<string> = new Set(['crash', 'restart', 'pause', 'stutter', 'wipe', 'disconnect']);

/** Undefined if an older result does not tell, as with containers whose faults may have acted on packets or on links. */
export function wentThroughLinks(scenario: ScenarioResult): boolean | undefined {
  return scenario.linkUse?.used ?? inferLinkUse(scenario);
}

function inferLinkUse({ target, configuration, memberNetwork, calls, links }: ScenarioResult): boolean | undefined {
  if (links !== undefined || (calls?.dependencies.length ?? 0) > 0) return true;
  const options = olderOptions.safeParse(configuration).data;
  if (options === undefined) return undefined;
  const { system, cluster, faults, nemesis, recordDetails } = options;
  const hasLinks = (system ?? cluster)?.links;
  // The target 'compose' is a reference cluster that was already running.
  if (['external', 'kubernetes', 'compose'].includes(target) || hasLinks === false || memberNetwork === 'private') return false;
  if (target === 'processes' || memberNetwork === 'links') return true;
  if (target !== 'containers' && target !== 'compose-file') return hasLinks;
  const isUndisturbed =
    recordDetails !== true && [...faults, ...(nemesis?.mix ?? [])].every(({ kind }) => MEMBER_FAULTS.has(kind));
  if (isUndisturbed) return target === 'containers';
  return system?.network === undefined ? undefined : system.network === 'links';
}
