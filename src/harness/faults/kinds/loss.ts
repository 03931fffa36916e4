import { deferred } from '../../../runtime/deferred.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { formatCount, plural } from '../../../runtime/numbers.ts';
import { duration, fraction, share } from '../../options/options.ts';
import { DEFAULT_RETRANSMIT_MS } from '../../links/rule.ts';
import { PACKET_LOSS } from '../../systems/network/packet-mechanisms.ts';
import { demandBefore, disturb, rise, withRule } from '../network/disturbance.ts';
import { type Evidence, evidence } from '../proofs/evidence.ts';
import { without } from '../proofs/leaders.ts';
import { applyInMembers, defineAlias, defineNetworkFault } from '../network/network-fault.ts';
import { isOnPackets, lostPackets } from '../proofs/packet-evidence.ts';

/** Links (user-space proxies) imitate packet loss as TCP shows it: a lost packet arrives late, and so does all data after it. */
export const loss = defineNetworkFault({
  kind: 'loss',
  summary: 'simulates packet loss. TCP retransmits a lost packet, so its data arrives late and holds up the data behind it',
  provenBy: 'how many packets were lost',
  befalls: 'links',
  impact: 'slower',
  options: deferred(() => ({
    /** Share of the packets that are lost. */
    probability: fraction(),
    /**
     * Time until a lost packet is sent again, doubled for each further loss. Only for links (proxies). Default '200ms'.
     * @remarks Where faults act on real packets, TCP chooses this time.
     */
    retransmit: duration({ zero: 'refused' }).default(DEFAULT_RETRANSMIT_MS),
  })),
  onPackets: { mechanisms: () => [PACKET_LOSS], problems: retransmitProblems },
  hunted: { weight: 0.5, options: () => [{ probability: 0.2 }] },
  async begin({ options: { probability: lossProbability, retransmit: retransmitMs }, system, directions }) {
    const disturbance = await disturb(system.network, withRule(directions, { lossProbability, retransmitMs }));
    return {
      end: () => disturbance.end(),
      proof() {
        const readings = disturbance.readings();
        if (isOnPackets(readings)) return [demandBefore(readings), lostPackets(readings)];
        const lost = rise(readings, 'chunksLost', 'before');
        const delayed = rise(readings, 'chunksDelayed', 'before');
        return [
          demandBefore(readings),
          evidence(lost > 0, `${plural(lost, 'chunk')} lost a packet, ${formatCount(delayed)} came late`, 'no packet was lost'),
        ];
      },
    };
  },
});

export const dropPackets = defineAlias(loss, {
  kind: 'drop-packets',
  summary: "for the reference cluster's containers: the kernel drops some or all packets of a container",
  provenBy: "the kernel's count of dropped packets",
  needs: ['packetFilter'],
  options: deferred(() => ({
    /** Share of the packets that are dropped. With 1, nothing passes. Default 1. */
    probability: share().default(1),
  })),
  hunted: { options: () => [{}, { probability: 0.2 }] },
  async begin({ options: { probability }, members, system, leaders }) {
    const { end, observed: dropped } = await applyInMembers(
      members,
      (member) => system.packetFilter(member, probability),
      (filter) => filter.dropped(),
    );
    const evidenceFor = (member: string): Evidence => {
      const packets = dropped.get(member) ?? 0;
      return { holds: packets > 0, text: `${plural(packets, 'packet')} to and from ${member} dropped by the kernel` };
    };
    return {
      end,
      proof: () => [...members.map(evidenceFor), ...(probability === 1 ? leaders.replacement(without(members)) : [])],
    };
  },
});

function retransmitProblems(path: string, { retransmit = DEFAULT_RETRANSMIT_MS }: { readonly retransmit?: number }): string[] {
  if (retransmit === DEFAULT_RETRANSMIT_MS) return [];
  return [
    `${path}.retransmit cannot be ${formatDuration(retransmit)} with network: 'private' or between containers, where packets ` +
      'are really lost and TCP decides when it sends them again: leave it out',
  ];
}
