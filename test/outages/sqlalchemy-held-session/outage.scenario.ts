import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, postgres, provider, python, requests } from '../members.ts';

export const members = (form: Form): Members => ({
  db: postgres,
  provider,
  api: python('sqlalchemy-held-session/api.py', form, ['db', 'provider']),
});

export default defineScenario({
  name: 'sqlalchemy-held-session',
  description: 'A Flask service looks up tools in PostgreSQL, and calls them over HTTP.',
  system: processes(members(chosenForm())),
  loads: { tools: requests('GET', '/tools'), invocations: requests('POST', '/invocations') },
});
