// Chooses what carries the traffic between containers: links, which need no privileges, or the switch, which acts on packets.

import type { LaunchContext } from '../system-kind.ts';

/** 'packets or links': the switch, and links if the engine cannot run the switch. */
export type NetworkChoice = 'direct' | 'links' | 'packets' | 'packets or links';

export const SWITCH_READS_NO_CALLS =
  "the faults act on packets, without a proxy. To read the calls, give the system network: 'links'";

/** @param asked the option `network` of the system */
export function chooseNetwork(
  asked: 'packets' | 'links' | undefined,
  { packetFaults, needsLinks, prefersLinks }: Pick<LaunchContext, 'packetFaults' | 'needsLinks' | 'prefersLinks'>,
): NetworkChoice {
  if (needsLinks === true) return 'links';
  if (packetFaults === undefined) return 'direct';
  return asked ?? (prefersLinks === true ? 'links' : 'packets or links');
}
