import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, findRepeated, type Form, type Members, node, provider, requests } from '../members.ts';

export const members = (form: Form): Members => ({ provider, api: node('axios-repeated-post/api.js', form, ['provider']) });

export default defineScenario({
  name: 'axios-repeated-post',
  description: 'A Node service charges orders at a payment provider.',
  system: processes(members(chosenForm())),
  loads: { orders: requests('POST', '/orders') },
  async verify({ http, check }) {
    const twice = findRepeated((await http.get('/charges')).json());
    check('nobody is charged twice', twice.length === 0, `charged twice: ${twice.join(', ')}`);
  },
});
