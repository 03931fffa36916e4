// Decides which scenarios run in their own namespaces, and which kernel features they need.

import { packetMechanismsOf } from '../faults/network/on-packets.ts';
import { FUSE } from '../systems/disk/mechanism.ts';
import { type Mechanism, NAMESPACES, requireMechanisms } from '../systems/namespaces/mechanisms.ts';
import type { Need } from '../systems/namespaces/namespaces.ts';
import { PACKET_FILTER, PACKET_MECHANISMS } from '../systems/network/packet-mechanisms.ts';
import { BRIDGE_AND_VETH, REWRITING } from '../systems/network/private-network.ts';
import { factsOf } from '../systems/registry.ts';
import type { ScenarioData } from './valid-scenario.ts';
import { needsSimulatedDisks } from './fault-needs.ts';

type Needy = Pick<ScenarioData, 'system' | 'faults' | 'nemesis'>;

/** All kernel features that `doctor` tests. */
export const MECHANISMS: readonly Mechanism[] = [NAMESPACES, BRIDGE_AND_VETH, REWRITING, ...PACKET_MECHANISMS, FUSE];

/** Returns the namespace features that a scenario needs. Empty if it runs without namespaces. */
export function namespaceNeeds(scenario: Needy): Need[] {
  return [...new Set(mechanismsOf(scenario).map(({ need }) => need))];
}

/**
 * Tests the kernel features that the scenario needs.
 * @throws ConfigurationError if this machine cannot give the scenario its namespaces
 */
export async function checkMachineFor(scenario: Needy & { readonly name: string }): Promise<void> {
  if (namespaceNeeds(scenario).length > 0) await requireMechanisms(`the scenario ${scenario.name}`, mechanismsOf(scenario));
}

/** Returns the kernel features to test before the scenario starts. They decide which namespaces it gets. */
export function mechanismsOf({ system, faults, nemesis }: Needy): Mechanism[] {
  const ofDisks = needsSimulatedDisks({ system, faults, nemesis }) ? [FUSE] : [];
  if (factsOf(system).network !== 'private') return ofDisks;
  return [
    ...ofDisks,
    BRIDGE_AND_VETH,
    REWRITING,
    PACKET_FILTER,
    ...[...faults, ...(nemesis?.mix ?? [])].flatMap(packetMechanismsOf),
  ];
}
