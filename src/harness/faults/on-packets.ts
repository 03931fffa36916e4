// What a fault asks of a network of packets, known before the run.

import { formatDuration } from '../../runtime/duration.ts';
import { DEFAULT_RETRANSMIT_MS } from '../systems/links/rule.ts';
import type { Mechanism } from '../systems/namespaces/mechanisms.ts';
import { PACKET_DELAY, PACKET_FILTER, PACKET_LOSS, PACKET_MECHANISMS } from '../systems/network/packet-mechanisms.ts';
import { PACKET_QUEUES, PACKET_REFUSAL, SOCKET_RESETS } from '../systems/network/packet-mechanisms.ts';
import type { PacketFaults } from '../systems/system-kind.ts';
import type { UntimedFault } from './fault-kind.ts';
import { faultKind } from './registry.ts';

const MECHANISMS: ReadonlyMap<string, readonly Mechanism[]> = new Map([
  ['partition', [PACKET_FILTER]],
  ['hold', [PACKET_FILTER]],
  ['reset', [SOCKET_RESETS]],
  ['slow-close', [SOCKET_RESETS, PACKET_DELAY]],
  ['latency', [PACKET_DELAY]],
  ['bandwidth', [PACKET_QUEUES]],
  ['loss', [PACKET_LOSS]],
]);

/** A kind that is not listed, such as a user's own, may apply any rule. */
export function packetMechanismsOf({ kind, mode }: UntimedFault): readonly Mechanism[] {
  if (!faultKind(kind).needs.includes('network')) return [];
  return [...(MECHANISMS.get(kind) ?? PACKET_MECHANISMS), ...(mode === 'cut' ? [PACKET_REFUSAL, SOCKET_RESETS] : [])];
}

/** Undefined if no fault acts on the network. @param mix the faults of the nemesis */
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

/** Options that have a meaning only on links. `path` is for example 'faults[0]'. */
export function packetProblems({ kind, retransmit }: UntimedFault, path: string): string[] {
  if (kind !== 'loss' || typeof retransmit !== 'number' || retransmit === DEFAULT_RETRANSMIT_MS) return [];
  return [
    `${path}.retransmit cannot be ${formatDuration(retransmit)} with network: 'private' or between containers, where packets ` +
      'are really lost and TCP decides when it sends them again: leave it out',
  ];
}
