import { deferred } from '../../../runtime/deferred.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import { duration } from '../../options/options.ts';
import { PACKET_DELAY, SOCKET_RESETS } from '../../systems/network/packet-mechanisms.ts';
import { disturb, oneOfEachPair, rise, withRule } from '../network/disturbance.ts';
import { evidence } from '../proofs/evidence.ts';
import { defineNetworkFault } from '../network/network-fault.ts';

/** While the close is delayed, the side that accepted the connection has a half-open connection. */
export const slowClose = defineNetworkFault({
  kind: 'slow-close',
  summary: 'breaks open connections, but lets the server side notice only after the time in `delay`',
  provenBy: 'how many connections were reset, and how many closes were delayed',
  befalls: 'links',
  options: deferred(() => ({
    /** Time until the accepting side sees that a connection has ended. */
    delay: duration({ zero: 'refused' }),
  })),
  onPackets: { mechanisms: () => [SOCKET_RESETS, PACKET_DELAY] },
  hunted: { weight: 0.25, options: () => [{ links: 'all', delay: '1s' }] },
  async begin({ options: { delay: closeDelayMs }, system, directions }) {
    const disturbance = await disturb(system.network, withRule(directions, { closeDelayMs }));
    try {
      await system.network.reset(oneOfEachPair(directions));
    } catch (error) {
      await disturbance.end();
      throw error;
    }
    return {
      end: () => disturbance.end(),
      proof() {
        const readings = disturbance.readings();
        const broken = rise(readings, 'resets', 'before');
        const late = rise(readings, 'closesDelayed', 'before');
        return [
          evidence(broken > 0, `${plural(broken, 'connection')} broke at the connecting side`, 'no connection broke'),
          evidence(
            late > 0,
            `${plural(late, 'end')} came ${formatDuration(closeDelayMs)} late`,
            'no close of a connection was delayed',
          ),
        ];
      },
    };
  },
});
