// Supports the old names of system parts in `needs`, because faults that users wrote for earlier releases still use those names.

import type { ClockInjection, ClockState, DisconnectControl, DiskInjection, DiskState } from '../systems/parts.ts';
import { type DataControl, type Part, PARTS, type Parts, type PauseControl, type ProcessControl } from '../systems/parts.ts';
import type { FaultSurroundings } from './proofs/surroundings.ts';

export const OLD_NEEDS = {
  'process-control': 'processes',
  'data-folder': 'data',
  links: 'network',
  clock: 'clocks',
  disk: 'disks',
  containers: 'disconnecting',
  'packet-filter': 'packetFilter',
  'packet-delay': 'packetDelay',
} as const satisfies Record<string, Part>;

export function partNamed(need: Part | keyof typeof OLD_NEEDS): Part {
  return (OLD_NEEDS as Record<string, Part>)[need] ?? (need as Part);
}

type State = ClockState & DiskState;

/** Old properties of `system`. Each has moved to a part, such as `system.processes.crash`, `system.network` or `system.roles`. */
export interface OldNames extends ProcessControl, PauseControl, Required<DataControl> {
  readonly nodes: readonly { readonly id: string; readonly directHttpEndpoint?: string }[];
  readonly elects?: boolean;
  readonly links: Parts['network'];
  readonly containers?:
    | (DisconnectControl & {
        readonly cannotDropPackets: string | undefined;
        readonly dropPackets: NonNullable<Parts['packetFilter']>;
        readonly delayPackets?: Parts['packetDelay'];
      })
    | undefined;
  leader(service?: string): string | undefined;
  inject(
    member: string,
    injection:
      | ClockInjection
      | DiskInjection
      | { readonly inject: 'none'; readonly of: 'clock-skew' | 'slow-disk' | 'full-disk' },
  ): Promise<{ readonly before: State; readonly after: State }>;
}

/** Returns the system's parts, plus the property names of earlier releases. An old method rejects if its part is missing. */
export function withOldNames(system: FaultSurroundings['system']): Parts & OldNames {
  const { members, roles, network, disconnecting, packetFilter, packetDelay } = system;
  const need = <P extends Part>(part: P): NonNullable<Parts[P]> => {
    const found: Parts[P] = system[part];
    if (found) return found;
    throw new Error(`this fault needs ${PARTS[part]}. Remove the fault, or run it on a system that supports it`);
  };
  return {
    ...Object.fromEntries(Object.keys(PARTS).map((part) => [part, system[part as Part]])),
    nodes: members,
    elects: roles?.elects ?? false,
    links: network,
    containers: disconnecting && {
      ...disconnecting,
      cannotDropPackets: packetFilter ? undefined : `it needs ${PARTS.packetFilter}`,
      dropPackets: async (member, probability) => need('packetFilter')(member, probability),
      delayPackets: packetDelay,
    },
    leader: (service) => roles?.leader(service),
    crash: async (member) => need('processes').crash(member),
    shutDown: async (member) => need('processes').shutDown(member),
    restart: async (member) => need('processes').restart(member),
    ended: async (member) => need('processes').ended(member),
    pause: async (member) => need('pausing').pause(member),
    resume: async (member) => need('pausing').resume(member),
    isPaused: async (member) => need('pausing').isPaused(member),
    wipe: async (member) => need('data').wipe(member),
    waitForRejoin: async (member, timeoutMs) => need('data').waitForRejoin?.(member, timeoutMs),
    async inject(member, injection) {
      const what = injection.inject === 'none' ? injection.of : injection.inject;
      // Earlier releases injected faults only into reference nodes, which report clock and disk together.
      return (need(what === 'clock-skew' ? 'clocks' : 'disks') as Pick<OldNames, 'inject'>).inject(member, injection);
    },
  };
}
