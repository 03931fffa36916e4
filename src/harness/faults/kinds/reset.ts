import { deferred } from '../../../runtime/deferred.ts';
import { formatCount, plural } from '../../../runtime/numbers.ts';
import { duration } from '../../options/options.ts';
import { SOCKET_RESETS } from '../../systems/network/packet-mechanisms.ts';
import { disturb, oneOfEachPair, rise, totalBefore, withRule } from '../network/disturbance.ts';
import { evidence } from '../proofs/evidence.ts';
import { defineNetworkFault } from '../network/network-fault.ts';

export const reset = defineNetworkFault({
  kind: 'reset',
  summary: 'resets open TCP connections (RST), either once or at the interval in `every`',
  provenBy: 'how many connections were reset',
  befalls: 'links',
  options: deferred(() => ({
    /** Time between resets. Default: a single reset, when the fault begins. */
    every: duration({ zero: 'refused' }).optional(),
  })),
  onPackets: { mechanisms: () => [SOCKET_RESETS] },
  hunted: { options: () => [{ links: 'all' }, { links: 'all', every: '500ms' }, { every: '200ms' }] },
  async begin({ options: { every: everyMs }, system, directions }) {
    const connections = oneOfEachPair(directions);
    const disturbance = await disturb(
      system.network,
      withRule(connections, everyMs === undefined ? {} : { resetEveryMs: everyMs }),
    );
    if (everyMs === undefined) {
      try {
        await system.network.reset(connections);
      } catch (error) {
        await disturbance.end();
        throw error;
      }
    }
    return {
      end: () => disturbance.end(),
      proof() {
        const readings = disturbance.readings();
        const open = totalBefore(readings, 'connectionsOpen');
        const broken = rise(readings, 'resets', 'before');
        const made = rise(readings, 'connectionsTotal', 'before');
        return [
          evidence(open > 0, `${plural(open, 'connection')} had been open`, 'no connection had been open'),
          evidence(
            broken > 0,
            `${plural(broken, 'connection')} reset, ${formatCount(made)} made anew`,
            'no connection was reset',
          ),
        ];
      },
    };
  },
});
