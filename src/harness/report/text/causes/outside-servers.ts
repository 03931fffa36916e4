// Says which servers outside the run the survey and the growth test were kept from, and how to allow them.

import { adviseOnOutside, describeConnections, type OutsideUse } from '../../../result/parts/outside.ts';
import type { ScenarioResult } from '../../../result/schema.ts';

export function describeOutsideServers({ outside, dataGrowth }: Pick<ScenarioResult, 'outside' | 'dataGrowth'>): string[] {
  // The problem of a growth test names its servers already.
  const ofGrowth = dataGrowth?.problem === undefined ? dataGrowth?.outside : undefined;
  if (outside?.stoppedBecause !== undefined)
    return [
      `The survey was given up, because ${outside.stoppedBecause}. ${adviseOnOutside(outside)}`,
      ...describeBlocked('The growth test', ofGrowth),
    ];
  if (outside === undefined || ofGrowth === undefined)
    return [...describeBlocked('The survey', outside), ...describeBlocked('The growth test', ofGrowth)];
  return describeBlocked('The survey and the growth test', { connections: [...outside.connections, ...ofGrowth.connections] });
}

/** @param passes the subject of a sentence */
export function describeBlocked(passes: string, outside: OutsideUse | undefined): string[] {
  if (outside === undefined) return [];
  return [
    `${describeConnections(outside.connections)}. ${passes} blocked that, so any work that needs it is not measured. ${adviseOnOutside(outside)}`,
  ];
}
