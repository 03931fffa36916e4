import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, node, provider, requests } from '../members.ts';

export const members = (form: Form): Members => ({ provider, api: node('request-error-page/api.js', form, ['provider']) });

export default defineScenario({
  name: 'request-error-page',
  description: 'A Node service fetches exchange rates from a third party.',
  system: processes(members(chosenForm())),
  loads: { rates: requests('GET', '/rates') },
});
