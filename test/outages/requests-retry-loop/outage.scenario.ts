import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, provider, python, requests } from '../members.ts';

export const members = (form: Form): Members => ({ provider, api: python('requests-retry-loop/api.py', form, ['provider']) });

export default defineScenario({
  name: 'requests-retry-loop',
  description: 'A Flask service looks up recordings at a third party.',
  system: processes(members(chosenForm())),
  loads: { recording: requests('GET', '/recording') },
});
