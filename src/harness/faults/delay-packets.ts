import { duration } from '../result/options/options.ts';
import { forAll, toEach } from './each-member.ts';
import { evidence } from './evidence.ts';
import { defineFault } from './fault-kind.ts';
import type { PacketDelay } from '../systems/parts.ts';

export const delayPackets = defineFault({
  kind: 'delay-packets',
  summary: 'every packet that leaves the pod is `delay` later, and up to `jitter` more',
  provenBy: 'what Chaos Mesh says of it, at both ends of the fault',
  befalls: 'members',
  needs: ['packetDelay'],
  impact: 'slower',
  options: {
    /** Time that is added to each packet. */
    delay: duration({ zero: 'refused' }),
    /** Random variation of `delay`, passed to Chaos Mesh as its `jitter`. Default 0. */
    jitter: duration({ zero: 'allowed' }).default(0),
  },
  hunted: { options: () => [{ delay: '100ms', jitter: '50ms' }] },
  async begin({ options: { delay: delayMs, jitter: jitterMs }, members, system }) {
    const delays = new Map<string, PacketDelay>();
    await toEach(
      members,
      async (member) => {
        delays.set(member, await system.packetDelay(member, { delayMs, jitterMs }));
      },
      async (member) => delays.get(member)?.lift(),
    );
    const lasted = new Set<string>();
    return {
      end: () =>
        forAll(members, async (member) => {
          if (await delays.get(member)?.isInForce()) lasted.add(member);
          await delays.get(member)?.lift();
        }),
      proof: () =>
        members.map((member) =>
          evidence(
            lasted.has(member),
            `the packets of ${member} were delayed at the beginning and at the end`,
            `the packets of ${member} were not delayed until the end`,
          ),
        ),
    };
  },
});
