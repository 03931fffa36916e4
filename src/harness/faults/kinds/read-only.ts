import { plural } from '../../../runtime/numbers.ts';
import { defineFault } from '../fault-kind.ts';
import { disturb, rise, withRule } from '../network/disturbance.ts';
import { callDirections, listCounts } from '../network/request-fault.ts';
import { countStatements, riseByStatement, whyNoStatements } from '../network/statement-fault.ts';
import { evidence, remark } from '../proofs/evidence.ts';

/** A switchover does this if it moves a DNS name, and the old primary goes on as a replica. */
export const readOnly = defineFault({
  kind: 'read-only',
  summary: 'open connections to PostgreSQL, MySQL or Redis refuse writes, as after a switchover, while new ones work',
  provenBy: 'how often each writing query was refused',
  befalls: 'links',
  links: 'all',
  needs: ['network', 'proxies', 'requests'],
  async begin(context) {
    const rules = withRule(callDirections(context), { statements: [{ action: 'read-only' }] });
    const disturbance = await disturb(context.system.network, rules);
    return {
      end: () => disturbance.end(),
      proof() {
        const readings = disturbance.readings();
        const [refused, writes] = [countStatements(readings, 'refused'), countStatements(readings, 'writes')];
        const miss = writes === 0 ? 'no query was a write' : `${plural(writes, 'write')} went only over new connections`;
        if (refused === 0) return [evidence(false, '', whyNoStatements(readings) ?? miss)];
        return [
          remark(
            `old connections refused ${plural(refused, 'query', 'queries')}: ${listCounts(riseByStatement(readings, 'refused'), 'query', 'queries')}`,
          ),
          remark(`their callers opened ${plural(rise(readings, 'connectionsTotal', 'inForce'), 'new connection')}`),
        ];
      },
    };
  },
});
