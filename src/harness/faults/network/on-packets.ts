// Collects the kernel features and option errors of a scenario's faults, for runs in which network faults act on packets.

import type { Mechanism } from '../../systems/namespaces/mechanisms.ts';
import { PACKET_FILTER, PACKET_MECHANISMS } from '../../systems/network/packet-mechanisms.ts';
import type { PacketFaults } from '../../systems/system-kind.ts';
import type { UntimedFault } from '../fault-kind.ts';
import { isNetworkFault } from './network-fault.ts';
import { faultKind } from '../kinds/registry.ts';

/** The requirements of a run that counts packets, but has no network fault. */
export const COUNTING_ONLY: PacketFaults = { mechanisms: [PACKET_FILTER.name], problems: [] };

/** Returns the kernel features that a fault uses. A user-defined fault may apply any network rule, so it needs all features. */
export function packetMechanismsOf(fault: UntimedFault): readonly Mechanism[] {
  const kind = faultKind(fault.kind);
  if (isNetworkFault(kind)) return kind.onPackets.mechanisms(fault);
  return kind.needs.includes('network') && !kind.needs.includes('proxies') ? PACKET_MECHANISMS : [];
}

/**
 * Returns the kernel features and option errors of all faults. Undefined if no fault acts on the network.
 * @param mix the faults of the nemesis
 */
export function packetFaultsOf(faults: readonly UntimedFault[], mix: readonly UntimedFault[]): PacketFaults | undefined {
  const mechanisms = [...faults, ...mix].flatMap(packetMechanismsOf);
  if (mechanisms.length === 0) return undefined;
  return {
    mechanisms: [...new Set([PACKET_FILTER, ...mechanisms])].map(({ name }) => name),
    problems: [
      ...faults.flatMap((fault, at) => packetProblems(fault, `faults[${at}]`)),
      ...mix.flatMap((fault, at) => packetProblems(fault, `nemesis.mix[${at}]`)),
    ],
  };
}

/** Returns error messages for options that work only on links. `path` is for example 'faults[0]'. */
export function packetProblems(fault: UntimedFault, path: string): string[] {
  const kind = faultKind(fault.kind);
  return isNetworkFault(kind) ? (kind.onPackets.problems?.(path, fault) ?? []) : [];
}
