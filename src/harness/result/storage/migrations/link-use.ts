// The first releases did not record whether the times went through links. The scenario's options usually tell.

import { z } from 'zod';
import type { ScenarioResult } from '../../schema.ts';

const faultList = z.array(z.object({ kind: z.string() })).default([]);

const networkOptions = z.object({
  system: z.object({ links: z.boolean().optional(), network: z.string().optional() }).optional(),
  faults: faultList,
  nemesis: z.object({ mix: faultList }).optional(),
  recordDetails: z.boolean().optional(),
});

/** The faults of those versions that left the network of containers as it was. */
const MEMBER_FAULTS: ReadonlySet<string> = new Set(['crash', 'restart', 'pause', 'stutter', 'wipe', 'disconnect']);

export function inferLinkUse(scenario: ScenarioResult): void {
  const used = wentThroughLinks(scenario);
  if (used !== undefined) scenario.linkUse ??= { used };
}

/** Undefined if the result does not tell, as with containers whose faults may have acted on packets or on links. */
function wentThroughLinks({ target, configuration, memberNetwork, calls, links }: ScenarioResult): boolean | undefined {
  if (links !== undefined || (calls?.dependencies.length ?? 0) > 0) return true;
  const options = networkOptions.safeParse(configuration).data;
  if (options === undefined) return undefined;
  const { system, faults, nemesis, recordDetails } = options;
  const hasLinks = system?.links;
  // The target 'compose' is a reference cluster that was already running.
  if (['external', 'kubernetes', 'compose'].includes(target) || hasLinks === false || memberNetwork === 'private') return false;
  if (target === 'processes' || memberNetwork === 'links') return true;
  if (target !== 'containers' && target !== 'compose-file') return hasLinks;
  const isUndisturbed =
    recordDetails !== true && [...faults, ...(nemesis?.mix ?? [])].every(({ kind }) => MEMBER_FAULTS.has(kind));
  if (isUndisturbed) return target === 'containers';
  return system?.network === undefined ? undefined : system.network === 'links';
}
