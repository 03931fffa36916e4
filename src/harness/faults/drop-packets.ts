import { share } from '../result/options/options.ts';
import { forAll, toEach } from './each-member.ts';
import { count } from './evidence.ts';
import { defineFault } from './fault-kind.ts';
import { without } from './leaders.ts';
import type { PacketFilter } from '../systems/parts.ts';

export const dropPackets = defineFault({
  kind: 'drop-packets',
  summary: 'iptables drops packets in the network of the container, below TCP: all of them, or some',
  provenBy: "the kernel's count of what it dropped",
  befalls: 'members',
  needs: ['packetFilter'],
  options: {
    /** Share of the packets that are dropped. With 1, nothing passes. Default 1. */
    probability: share().default(1),
  },
  hunted: { options: () => [{}, { probability: 0.2 }] },
  async begin({ options: { probability }, members, system, leaders }) {
    const filters = new Map<string, PacketFilter>();
    await toEach(
      members,
      async (member) => {
        filters.set(member, await system.packetFilter(member, probability));
      },
      async (member) => filters.get(member)?.lift(),
    );
    const dropped = new Map<string, number>();
    return {
      end: () =>
        forAll(members, async (member) => {
          dropped.set(member, (await filters.get(member)?.dropped()) ?? 0);
          await filters.get(member)?.lift();
        }),
      proof: () => [
        ...members.map((member) => {
          const packets = dropped.get(member) ?? 0;
          return { holds: packets > 0, text: `${count(packets, 'packet')} to and from ${member} dropped by iptables` };
        }),
        ...(probability === 1 ? leaders.replacement(without(members)) : []),
      ],
    };
  },
});
