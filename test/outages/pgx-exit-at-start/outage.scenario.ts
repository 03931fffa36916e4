import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, go, type Members, postgres, requests } from '../members.ts';

export const members = (form: Form): Members => ({ db: postgres, api: go('pgx-exit-at-start', form, ['db']) });

export default defineScenario({
  name: 'pgx-exit-at-start',
  description: 'A Go service lists orders from a pool of pgx.',
  system: processes(members(chosenForm())),
  loads: { orders: requests('GET', '/orders') },
});
