import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, postgres, python, requests } from '../members.ts';

export const members = (form: Form): Members => ({ db: postgres, api: python('psycopg-closed-connection/api.py', form, ['db']) });

export default defineScenario({
  name: 'psycopg-closed-connection',
  description: 'A Flask service lists orders with psycopg2.',
  system: processes(members(chosenForm())),
  loads: { orders: requests('GET', '/orders') },
});
