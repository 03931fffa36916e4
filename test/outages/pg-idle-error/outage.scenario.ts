import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, node, postgres, requests } from '../members.ts';

export const members = (form: Form): Members => ({ db: postgres, api: node('pg-idle-error/api.js', form, ['db']) });

export default defineScenario({
  name: 'pg-idle-error',
  description: 'A Node service lists orders from a pool of node-postgres.',
  system: processes(members(chosenForm())),
  loads: { orders: requests('GET', '/orders') },
});
