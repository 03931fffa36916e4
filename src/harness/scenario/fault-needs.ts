// Says what the faults of a scenario need. This stands apart from valid-scenario.ts, so that generators load no kind of fault.

import type { UntimedFault } from '../faults/fault-kind.ts';
import { faultKind } from '../faults/kinds/registry.ts';
import { factsOf } from '../systems/registry.ts';
import type { ScenarioData } from './valid-scenario.ts';

/** Whether a fault acts on the network, so that traffic must pass through links (proxies that can apply faults). */
export function needsLinks({ kind }: UntimedFault): boolean {
  return faultKind(kind).needs.includes('network');
}

/**
 * Whether the member injects the fault into its own clock or disk. The member must then be started with fault control enabled.
 */
export function needsFaultControl({ kind }: UntimedFault): boolean {
  return faultKind(kind).needs.some((part) => part === 'clocks' || part === 'disks');
}

/** Whether the members' data folders must lie on simulated disks. */
export function needsSimulatedDisks({ system, faults, nemesis }: Pick<ScenarioData, 'system' | 'faults' | 'nemesis'>): boolean {
  const needs = [...faults, ...(nemesis?.mix ?? [])].flatMap(({ kind }) => faultKind(kind).needs);
  return factsOf(system).offers.simulatedDisks === true && needs.some((part) => part === 'disks' || part === 'simulatedDisks');
}
