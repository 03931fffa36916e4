import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, findRepeated, type Form, go, type Members, redis, requests } from '../members.ts';

export const members = (form: Form): Members => ({ redis, api: go('go-redis-repeated-write', form, ['redis']) });

export default defineScenario({
  name: 'go-redis-repeated-write',
  description: 'A Go service queues payouts in Redis.',
  system: processes(members(chosenForm())),
  loads: { payouts: requests('POST', '/payouts') },
  async verify({ http, check }) {
    const twice = findRepeated((await http.get('/payouts')).json());
    check('no payout is queued twice', twice.length === 0, `queued twice: ${twice.join(', ')}`);
  },
});
