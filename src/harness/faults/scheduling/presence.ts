// Faults act only on the members that belong to the system when they begin.

import type { UntimedFault } from '../fault-kind.ts';
import { faultKind } from '../kinds/registry.ts';
import { selectorProblems } from '../members/selector.ts';
import type { FaultSurroundings } from '../proofs/surroundings.ts';
import { LOAD } from '../network/traffic.ts';

/** Removes spare members, and members that have left, from `everybody`. */
export function withPresentMembers(surroundings: FaultSurroundings): FaultSurroundings {
  const absent = absentIds(surroundings);
  return { ...surroundings, everybody: surroundings.everybody.filter(({ id }) => !absent.includes(id)) };
}

/** Says why a fault cannot begin at this moment, if it cannot. */
export function obstacleTo(fault: UntimedFault, surroundings: FaultSurroundings): string | undefined {
  const kind = faultKind(fault.kind);
  const present = withPresentMembers(surroundings);
  if (kind.obstacle) return kind.obstacle(fault, present);
  const absent = absentIds(surroundings);
  if (absent.length === 0) return undefined;
  const selectors = [fault.target ?? [], fault.between ?? []].flat().filter((selector) => selector !== LOAD);
  const named = selectors.find((selector) => absent.includes(selector));
  if (named !== undefined) return `${named} has not joined, or has left`;
  // Check the selectors again, because validation assumed that all members are present. The members that are present now may be
  // too few for a partition shape or a role.
  const ofSelectors =
    kind.befalls === undefined ? [] : selectors.flatMap((each) => selectorProblems('its target', each, present.everybody));
  const [problem] = [...ofSelectors, ...(kind.problems?.(fault.kind, fault, present.everybody) ?? [])];
  return problem && `without ${absent.join(', ')}, ${problem}`;
}

function absentIds({ system }: FaultSurroundings): string[] {
  return system.membership?.absent().map(({ id }) => id) ?? [];
}
