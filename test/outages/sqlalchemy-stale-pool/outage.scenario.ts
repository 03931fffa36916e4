import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, postgres, python, requests } from '../members.ts';

export const members = (form: Form): Members => ({ db: postgres, api: python('sqlalchemy-stale-pool/api.py', form, ['db']) });

export default defineScenario({
  name: 'sqlalchemy-stale-pool',
  description: 'A Flask service lists orders from a pool of SQLAlchemy.',
  system: processes(members(chosenForm())),
  loads: { orders: requests('GET', '/orders') },
});
