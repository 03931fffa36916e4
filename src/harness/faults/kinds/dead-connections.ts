import { formatCount, plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import type { DeadConnectionCounters } from '../../links/rule.ts';
import { defineFault } from '../fault-kind.ts';
import { disturb, rise, withRule } from '../network/disturbance.ts';
import { evidence, remark } from '../proofs/evidence.ts';

/** A failover that moves an address, or a firewall that forgets its connections, does this. */
export const deadConnections = defineFault({
  kind: 'dead-connections',
  summary:
    'open connections stop carrying data until the fault ends, without being closed or reset. New connections work normally',
  provenBy: 'how many connections went silent, and how many of those the client wrote to and closed',
  befalls: 'links',
  needs: ['network', 'proxies'],
  hunted: { weight: 0.5 },
  async begin({ system, directions }) {
    const disturbance = await disturb(system.network, withRule(directions, { killsOpenConnections: true }));
    return {
      end: () => disturbance.end(),
      proof() {
        const readings = disturbance.readings();
        const count = (name: keyof DeadConnectionCounters): number =>
          sum(readings, ({ before, last }) => (last.dead?.[name] ?? 0) - (before.dead?.[name] ?? 0));
        const dead = count('connections');
        // Both directions of a pair count each of its connections.
        const opened = rise(readings, 'connectionsTotal', 'inForce') / 2;
        const reaction = `their callers wrote to ${formatCount(count('used'))}, closed ${formatCount(count('closed'))}`;
        return [
          evidence(dead > 0, `${plural(dead, 'open connection')} went silent`, 'no connection had been open'),
          ...(dead > 0 ? [remark(`${reaction}, and opened ${plural(opened, 'new connection')}`)] : []),
        ];
      },
    };
  },
});
