// Finds the scenarios whose times began a new series because links were added or removed, as an upgrade may do.

import type { ScenarioResult } from '../../result/schema.ts';
import { findFlagsForLinks, findFlagsWithoutLinks } from '../recorded/across-links.ts';
import { loadOf } from '../recorded/configurations.ts';
import { MIN_POINTS } from '../statistics/change-points.ts';

export interface PlacedScenario {
  readonly scenario: ScenarioResult;
  readonly machine: number;
  readonly branch: string | undefined;
}

/** A result that does not tell had faults on its network, and those use links unless they act on packets. */
export function isLinked(scenario: ScenarioResult): boolean {
  return scenario.linkUse?.used ?? true;
}

/**
 * Returns a note for each such scenario, until its new series is the longer one or can be judged.
 * @param placed the oldest first
 */
export function describeLinkChanges(placed: readonly PlacedScenario[]): string[] {
  const groups = Map.groupBy(placed, ({ scenario, machine, branch }) =>
    JSON.stringify([scenario.name, machine, branch, loadOf(scenario)]),
  );
  const notes = new Set<string>();
  for (const group of groups.values()) {
    const latest = group.at(-1)?.scenario;
    if (latest === undefined) continue;
    const newPoints = group.filter(({ scenario }) => isLinked(scenario) === isLinked(latest)).length;
    if (newPoints < MIN_POINTS && newPoints <= group.length - newPoints) notes.add(describeChange(latest));
  }
  return [...notes];
}

function describeChange(latest: ScenarioResult): string {
  const hasLinks = isLinked(latest);
  const change = `The response times of ${latest.name} began a new series, because they ${hasLinks ? 'now' : 'no longer'} go through Windtunnel's proxies.`;
  const flags = hasLinks ? findFlagsWithoutLinks(latest) : findFlagsForLinks(latest);
  return flags === undefined ? change : `${change} To continue the earlier series, record it with run ${flags}.`;
}
