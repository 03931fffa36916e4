import { duration, fraction } from '../result/options/options.ts';
import { demandBefore, disturb, rise, withRule } from './disturbance.ts';
import { count, evidence } from './evidence.ts';
import { defineFault } from './fault-kind.ts';
import { isOnPackets, lostPackets } from './packet-evidence.ts';

/** Links act as TCP does: a lost packet comes late, and so does everything after it. */
export const loss = defineFault({
  kind: 'loss',
  summary: 'packets are lost and sent again: they come late, and what follows them waits',
  provenBy: 'how many were lost, by the links or the kernel',
  befalls: 'links',
  needs: ['network'],
  impact: 'slower',
  options: {
    /** Share of the packets that are lost. */
    probability: fraction(),
    /**
     * Time until a lost packet is sent again, doubled for each further loss. Only for links: on
     * packets, TCP decides. Default '200ms'.
     */
    retransmit: duration({ zero: 'refused' }).default(200),
  },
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
          evidence(
            lost > 0,
            `${count(lost, 'chunk')} lost a packet, ${delayed.toLocaleString('en')} came late`,
            'no packet was lost',
          ),
        ];
      },
    };
  },
});
