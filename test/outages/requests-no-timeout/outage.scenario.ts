import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, provider, python, requests } from '../members.ts';

export const members = (form: Form): Members => ({ provider, api: python('requests-no-timeout/api.py', form, ['provider']) });

export default defineScenario({
  name: 'requests-no-timeout',
  description: 'A Flask service has one route that calls another server, and one that does not.',
  system: processes(members(chosenForm())),
  loads: { preview: requests('GET', '/preview'), profile: requests('GET', '/profile') },
});
