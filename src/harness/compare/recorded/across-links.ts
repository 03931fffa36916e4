// Decides what can be compared if only one of two runs went through links, and how to record one in the other's way. Links add
// time to each call, and take CPU time from the system. They do not change its timers, its responses or the rate of its load.

import { z } from 'zod';
import type { ScenarioResult } from '../../result/schema.ts';
import type { RecordedTimeRow } from '../../result/documents/recorded-rows.ts';

export type LinkedSide = 'BASE' | 'HEAD';

/** The options that remove links. */
const linkOptions = z.object({
  passes: z.string().optional(),
  readCalls: z.boolean().optional(),
  system: z.object({ links: z.boolean().optional() }).optional(),
});

/** Returns the flags of `run` that add links to a run without them. Undefined if no option removed them. */
export function findFlagsForLinks({ configuration }: ScenarioResult): string | undefined {
  const { passes, readCalls, system } = linkOptions.safeParse(configuration).data ?? {};
  const flags: string[] = [];
  if (passes === 'both' || passes === 'timed') flags.push('--passes combined');
  if (system?.links === false) flags.push('--links on');
  if (readCalls === false) flags.push('--read-calls on');
  return flags.length === 0 ? undefined : flags.join(' ');
}

/** Returns the flags of `run` that remove the links of a run. Undefined if its scenario needs them. */
export function findFlagsWithoutLinks({ linkUse, configuration }: ScenarioResult): string | undefined {
  if (linkUse?.keptFor !== undefined) return undefined;
  const isCluster = linkOptions.safeParse(configuration).data?.system?.links !== undefined;
  return isCluster ? '--links off' : '--read-calls off';
}

/** Returns the reason with its remedy. HEAD comes first, because BASE may be hard to record again. */
export function explainLinkedSide(linked: LinkedSide, base: ScenarioResult, head: ScenarioResult): string {
  const ofHead = linked === 'HEAD' ? findFlagsWithoutLinks(head) : findFlagsForLinks(head);
  const ofBase = linked === 'BASE' ? findFlagsWithoutLinks(base) : findFlagsForLinks(base);
  const ways: string[] = [];
  if (ofHead !== undefined) ways.push(`HEAD again with run ${ofHead}`);
  if (ofBase !== undefined) ways.push(`BASE again with run ${ofBase}`);
  if (ways.length === 0) ways.push('both again in the same way');
  return `only the times of ${linked} went through Windtunnel's proxies, which slow each call; record ${ways.join(', or ')}`;
}

/** Whether the run without links is clearly the slower one. The true difference is then even larger. */
export function isDespiteLinks({ verdict }: RecordedTimeRow, linked: LinkedSide): boolean {
  return verdict === (linked === 'BASE' ? 'slower' : 'faster');
}
