import { deferred } from '../../../runtime/deferred.ts';
import { formatCount, plural } from '../../../runtime/numbers.ts';
import { directionKey } from '../../links/rule.ts';
import { positive } from '../../options/options.ts';
import { PACKET_QUEUES } from '../../systems/network/packet-mechanisms.ts';
import { demandBefore, disturb, type DirectionReading, rise, withRule } from '../network/disturbance.ts';
import { type Evidence, evidence } from '../proofs/evidence.ts';
import { defineNetworkFault } from '../network/network-fault.ts';
import { isOnPackets, throttledPackets } from '../proofs/packet-evidence.ts';

export const bandwidth = defineNetworkFault({
  kind: 'bandwidth',
  summary: 'limits the traffic to `bytesPerSecond` in each direction',
  provenBy: 'the throughput, and how much traffic the limit delayed',
  befalls: 'links',
  impact: 'slower',
  options: deferred(() => ({
    /** Bytes per second that pass in each direction, between the target and each other end, > 0. */
    bytesPerSecond: positive(),
  })),
  onPackets: { mechanisms: () => [PACKET_QUEUES] },
  hunted: { weight: 0.25, options: () => [{ bytesPerSecond: 2_000 }] },
  async begin({ options: { bytesPerSecond }, system, directions }) {
    const disturbance = await disturb(system.network, withRule(directions, { bytesPerSecond }));
    return {
      end: () => disturbance.end(),
      proof() {
        const readings = disturbance.readings();
        const waited = rise(readings, 'chunksThrottled', 'inForce');
        return [
          demandBefore(readings),
          withinLimit(readings, bytesPerSecond),
          isOnPackets(readings)
            ? throttledPackets(readings)
            : evidence(waited > 0, `${plural(waited, 'piece')} had to wait`, 'nothing had to wait'),
        ];
      },
    };
  },
});

function withinLimit(readings: readonly DirectionReading[], bytesPerSecond: number): Evidence {
  const rates = readings.map(({ direction, inForce, last }) => {
    // Only bytes forwarded after the limit took effect are counted, so a link (a user-space proxy) needs no allowance. A limit in
    // the kernel needs two allowances: one for the burst that may pass after a pause, and one for the time that reading the
    // counters takes.
    const bytes = Math.max(0, last.bytesForwarded - inForce.bytesForwarded - (last.packets?.burstBytes ?? 0));
    const ms = Math.max(1, last.atMs - inForce.atMs + (inForce.packets?.readingMs ?? 0));
    return { name: directionKey(direction), perSecond: (bytes / ms) * 1_000 };
  });
  const fastest = rates.reduce((most, rate) => (rate.perSecond > most.perSecond ? rate : most));
  const seen = `${formatCount(fastest.perSecond)} bytes/s at most (${fastest.name})`;
  const limit = `${bytesPerSecond.toLocaleString('en')} allowed`;
  // Allows for one chunk that was already in transit when the counting began.
  const tolerance = 1.05;
  return evidence(fastest.perSecond <= bytesPerSecond * tolerance, `${seen} of ${limit}`, `${seen}, more than the ${limit}`);
}
