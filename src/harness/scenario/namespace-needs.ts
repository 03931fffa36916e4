// Which scenarios run in namespaces of their own, and what the machine must offer for them.

import { packetMechanismsOf } from '../faults/on-packets.ts';
import { FUSE } from '../systems/disk/mechanism.ts';
import { type Mechanism, NAMESPACES, requireMechanisms } from '../systems/namespaces/mechanisms.ts';
import type { Need } from '../systems/namespaces/namespaces.ts';
import { PACKET_FILTER, PACKET_MECHANISMS } from '../systems/network/packet-mechanisms.ts';
import { BRIDGE_AND_VETH, REWRITING } from '../systems/network/private-network.ts';
import { factsOf } from '../systems/registry.ts';
import { needsSimulatedDisks, type ScenarioData } from './valid-scenario.ts';

type Needy = Pick<ScenarioData, 'system' | 'faults' | 'nemesis'>;

/** All that `doctor` tries. */
export const MECHANISMS: readonly Mechanism[] = [NAMESPACES, BRIDGE_AND_VETH, REWRITING, ...PACKET_MECHANISMS, FUSE];

/** Empty if the scenario runs outside. */
export function namespaceNeeds(scenario: Needy): Need[] {
  return [...new Set(mechanismsOf(scenario).map(({ need }) => need))];
}

/** @throws ConfigurationError if this machine cannot give the scenario its namespaces */
export async function checkMachineFor(scenario: Needy & { readonly name: string }): Promise<void> {
  if (namespaceNeeds(scenario).length > 0) await requireMechanisms(`the scenario ${scenario.name}`, mechanismsOf(scenario));
}

/** What is tried before the scenario starts. Their needs decide which namespaces it gets. */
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
